//go:build !race

package rawtcp

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

type socket struct {
	conn    *net.TCPConn
	raw     syscall.RawConn
	in, out transfer
}

// transfer is a read or a write in progress.
type transfer struct {
	trap  uintptr
	run   func(fd uintptr) bool // the method try, which would be allocated anew for each use
	buf   []byte
	n     int
	errno syscall.Errno
}

func open(c *net.TCPConn) io.ReadWriter {
	raw, err := c.SyscallConn()
	if err != nil { // the first read or write reports it
		return c
	}
	s := &socket{conn: c, raw: raw, in: transfer{trap: unix.SYS_READ}, out: transfer{trap: unix.SYS_WRITE}}
	s.in.run, s.out.run = s.in.try, s.out.try
	return s
}

// try makes the system call, and returns false if the socket is not ready. A call that does not wait is never interrupted.
// Go ignores the SIGPIPE of a write.
func (t *transfer) try(fd uintptr) bool {
	n, _, errno := unix.RawSyscall(t.trap, fd, uintptr(unsafe.Pointer(unsafe.SliceData(t.buf))), uintptr(len(t.buf)))
	t.n, t.errno = int(n), errno
	return errno != unix.EAGAIN
}

func (s *socket) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	s.in.buf = p
	err := s.raw.Read(s.in.run)
	s.in.buf = nil
	switch {
	case err != nil || s.in.errno != 0:
		return 0, s.failure("read", err, s.in.errno)
	case s.in.n == 0:
		return 0, io.EOF
	}
	return s.in.n, nil
}

func (s *socket) Write(p []byte) (written int, err error) {
	for written < len(p) {
		s.out.buf = p[written:]
		err = s.raw.Write(s.out.run)
		s.out.buf = nil
		if err != nil || s.out.errno != 0 {
			return written, s.failure("write", err, s.out.errno)
		}
		written += s.out.n
	}
	return written, nil
}

// failure returns the error that package net has for a failed wait, or else for a failed system call.
func (s *socket) failure(op string, wait error, errno syscall.Errno) error {
	cause := os.NewSyscallError(op, errno)
	if wait != nil {
		cause = errors.Unwrap(wait) // a net.OpError whose Op begins with "raw-"
	}
	return &net.OpError{Op: op, Net: "tcp", Source: s.conn.LocalAddr(), Addr: s.conn.RemoteAddr(), Err: cause}
}
