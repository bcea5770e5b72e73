package httpserve

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// maxUnsent bounds what the kernel holds for a client beyond the bytes in flight.
const maxUnsent = 128 << 10

// limitUnsent sets TCP_NOTSENT_LOWAT on a listener, whose connections inherit it. Otherwise each slow client fills a send buffer
// of up to 4 MiB (net.ipv4.tcp_wmem), which counts against the control group.
func limitUnsent(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent) // a kernel without it still serves
	})
}
