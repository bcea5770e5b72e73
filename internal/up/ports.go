package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

type publicPort struct {
	key, network, use string
	number            int
}

// publicPorts returns the ports that are opened to the world, with that of the front first.
func (s Settings) publicPorts(member bool) []publicPort {
	all := []publicPort{{"port", "tcp", "web", s.Port}, {"port", "udp", "QUIC", s.Port}}
	if !member {
		all = append(all,
			publicPort{"rtmp_port", "tcp", "RTMP", s.RTMPPort}, publicPort{"rtmps_port", "tcp", "RTMPS", s.RTMPSPort},
			publicPort{"srt_port", "udp", "SRT", s.SRTPort}, publicPort{"whip_port", "udp", "WHIP", s.WHIPPort})
	}
	return slices.DeleteFunc(all, func(p publicPort) bool { return p.number == 0 })
}

func (p publicPort) String() string {
	return fmt.Sprintf("%s port %d (%s)", strings.ToUpper(p.network), p.number, p.use)
}

// releaseTimeout allows for a part of the last run that is exiting: the kernel may release its lock before its sockets.
const releaseTimeout = 2 * time.Second

// awaitPorts repeats checkPorts for up to releaseTimeout.
func (s Settings) awaitPorts(ctx context.Context, member bool) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	for {
		if err := s.checkPorts(member); err == nil || timing.Sleep(ctx, 50*time.Millisecond) != nil {
			return err
		}
	}
}

// checkPorts reports every public port that cannot be opened, before a part fails on it.
func (s Settings) checkPorts(member bool) error {
	var errs []error
	for _, p := range s.publicPorts(member) {
		if socket, err := open(p.network, s.listen(p.number)); err != nil {
			errs = append(errs, p.explain(err))
		} else {
			errs = append(errs, socket.Close())
		}
	}
	return errors.Join(errs...)
}

func open(network, address string) (io.Closer, error) {
	if network == "udp" {
		return net.ListenPacket(network, address)
	}
	return net.Listen(network, address)
}

func (p publicPort) explain(err error) error {
	flag := "--" + strings.ReplaceAll(p.key, "_", "-")
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s is in use: stop the program that 'ss -lnp%.1s sport = :%d' shows, or choose another port with %s", p, p.network, p.number, flag)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%s needs root: use sudo or the unit moqmesh-up, or choose a port above 1023 with %s", p, flag)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s: --bind is not an address of this machine", p)
	}
	return fmt.Errorf("%s: %w", p, err)
}
