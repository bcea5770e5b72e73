//go:build !linux

package unsent

import "syscall"

func (l *Limiter) hasRoom(uintptr) bool {
	l.socket = nil
	return true
}

// LimitUnread does nothing on this system.
func LimitUnread(string, string, syscall.RawConn) error { return nil }
