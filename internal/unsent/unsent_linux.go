package unsent

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// hasRoom adapts the limit to the path and reports whether the queue is short. If not, the socket becomes writable when it is.
//
// TCP_NOTSENT_LOWAT alone is not enough: a write checks it only before it allocates a buffer, and fills that with up to
// 64 KiB (tcp_sendmsg_locked). A poll always checks, against half the value, and arms the wake-up (tcp_poll).
func (l *Limiter) hasRoom(fd uintptr) bool {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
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

// LimitUnread is a [net.Dialer.Control] for a proxy's connection over loopback, whose receive buffer would otherwise grow to
// megabytes. Segments have to be small as well: a sender stalls on a window of less than two.
func LimitUnread(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) { // without these the connection still works
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, minLimit)
		_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 2*minLimit)
	})
}
