//go:build !linux

package unsent

import "syscall"

func (l *Limiter) hasRoom(uintptr) bool {
	l.socket = nil
	return true
}

func (l *Limiter) tryWrite([]byte) int { return 0 }

// LimitUnread does nothing on this system.
func LimitUnread(string, string, syscall.RawConn) error { return nil }
