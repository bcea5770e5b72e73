package testnet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// Line is a client's access line. It shapes IP packets, so TCP and QUIC meet the same bottleneck. Two hosts can have many.
type Line struct {
	Server string // the IP address at which the client reaches the server over this line

	down, up *udpproxy.Lane
}

// NewLine joins two hosts by a line that is not shaped yet. Each of their lines needs its own number.
func NewLine(t testing.TB, server, client *Host, number uint8) *Line {
	t.Helper()
	l := &Line{
		Server: fmt.Sprintf("10.200.%d.1", number),
		down:   udpproxy.NewLane(netpath.Shape{}, uint64(number)), up: udpproxy.NewLane(netpath.Shape{}, 0),
	}
	device := fmt.Sprint("line", number)
	var running sync.WaitGroup
	t.Cleanup(running.Wait) // after the devices are closed
	a, b := server.tun(t, device, l.Server), client.tun(t, device, fmt.Sprintf("10.200.%d.2", number))
	running.Go(func() { carry(a, b, l.down) })
	running.Go(func() { carry(b, a, l.up) })
	return l
}

// Reshape sets the way to the client. The way back has only its delay.
func (l *Line) Reshape(s netpath.Shape) {
	l.down.Reshape(s)
	l.up.Reshape(netpath.Shape{Delay: s.Delay})
}

// Cut drops all packets for a while, in both directions.
func (l *Line) Cut(d time.Duration) {
	l.down.Cut(d)
	l.up.Cut(d)
}

// carry passes packets through a lane until from is closed.
func carry(from, to *os.File, lane *udpproxy.Lane) {
	ctx, stop := context.WithCancel(context.Background())
	var delivering sync.WaitGroup
	defer delivering.Wait()
	defer stop()
	delivering.Go(func() { lane.Run(ctx) })
	deliver := func(packet []byte) { _, _ = to.Write(packet) } // fails only when the test ends
	for packet := make([]byte, 2048); ; {
		n, err := from.Read(packet)
		if err != nil {
			return
		}
		lane.Send(packet[:n], deliver)
	}
}

// tun gives the host a device whose IP packets the test reads and writes.
func (h *Host) tun(t testing.TB, device, ip string) (file *os.File) {
	t.Helper()
	var err error
	elsewhere(func() {
		if err = h.enter(); err == nil {
			file, err = openTun(device)
		}
	})
	if err != nil {
		testtool.Missing(t, "a TUN device", "use a kernel with /dev/net/tun: "+err.Error())
	}
	t.Cleanup(func() { _ = file.Close() })
	// An IPv6 address would appear a moment later, and Chromium drops its connections when addresses change.
	h.run(t, fmt.Sprintf("link set %[1]s addrgenmode none\naddress add %[2]s/30 dev %[1]s\nlink set %[1]s txqueuelen 10000 up\n", device, ip), "ip", "-batch", "-")
	return file
}

func openTun(device string) (*os.File, error) {
	request, err := unix.NewIfreq(device)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), device), nil
}
