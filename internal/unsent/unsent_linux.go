package unsent

import (
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// hasRoom adapts the limit to the path and reports whether the queue is short. If not, the socket becomes writable when it is.
//
// TCP_NOTSENT_LOWAT alone is not enough: a write checks it only before it allocates a buffer, and fills that with up to
// 64 KiB (tcp_sendmsg_locked). A poll always checks, against half the value, and arms the wake-up (tcp_poll).
func (l *Limiter) hasRoom(fd uintptr) bool {
	info, ok := tcpInfo(fd)
	if !ok {
		l.socket = nil
		return true
	}
	limit := limitFor(int64(info.Snd_cwnd)*int64(info.Snd_mss), int64(info.Snd_wnd), time.Duration(info.Rtt)*time.Microsecond)
	if limit != l.limit {
		if unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, limit) != nil {
			l.socket = nil
			return true
		}
		l.limit = limit
	}
	if int(info.Notsent_bytes) < limit/2 {
		return true
	}
	ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
	return ready > 0 || err != nil
}

// tcpInfo and tryWrite cannot block, so they are not announced to Go's scheduler. That would wake its monitor thread, which
// then polls every 20 µs.
func tcpInfo(fd uintptr) (info unix.TCPInfo, ok bool) {
	size := uint32(unix.SizeofTCPInfo)
	_, _, errno := unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.IPPROTO_TCP, unix.TCP_INFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	return info, errno == 0
}

// tryWrite returns how much of p the socket takes at once. Errors show when the rest is written.
func (l *Limiter) tryWrite(p []byte) (n int) {
	if l.socket == nil {
		return 0
	}
	_ = l.socket.Write(func(fd uintptr) bool {
		sent, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, 0, 0)
		if errno == 0 {
			n = int(sent)
		}
		return true
	})
	return n
}

// LimitUnread is a [net.Dialer.Control] for a proxy's connection over loopback, whose receive buffer would otherwise grow to
// megabytes. Segments have to be small as well: a sender stalls on a window of less than two.
func LimitUnread(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) { // without these the connection still works
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, minLimit)
		_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 2*minLimit)
	})
}
