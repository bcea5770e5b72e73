package socket

import (
	"crypto/tls"
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// QuickAck makes the kernel acknowledge what was just read at once. Peers that
// write small messages under Nagle's algorithm, the Rust client among them, hold
// the next one back until then: with delayed acknowledgements that is 40 ms.
func QuickAck(c net.Conn) {
	if t, ok := c.(*tls.Conn); ok {
		c = t.NetConn()
	}
	t, ok := c.(syscall.Conn)
	if !ok || c.LocalAddr().Network() != "tcp" {
		return
	}
	raw, err := t.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		on := int32(1) // the call is raw for the reason that package rawtcp gives
		_, _, _ = unix.RawSyscall6(unix.SYS_SETSOCKOPT, fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, uintptr(unsafe.Pointer(&on)), unsafe.Sizeof(on), 0)
	})
}
