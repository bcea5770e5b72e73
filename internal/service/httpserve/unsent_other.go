//go:build !linux

package httpserve

import "syscall"

func limitUnsent(_, _ string, _ syscall.RawConn) error { return nil }
