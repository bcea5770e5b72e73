package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

type publicPort struct {
	key, network, use string
	number, dialled   int    // the port that is opened, and the one that clients dial
	address           string // to listen on
}

// publicPorts returns the ports that are opened to the world or to a proxy, with that of the front first.
func (s Settings) publicPorts(member bool) (all []publicPort) {
	add := func(key, network, use string, number, dialled int) {
		if number != 0 {
			all = append(all, publicPort{key, network, use, number, dialled, s.listen(number)})
		}
	}
	dialled := s.dialled()
	if s.behindProxy() {
		_, port, _ := net.SplitHostPort(string(s.HTTPListen))
		number, _ := strconv.Atoi(port) // loading has checked the address
		all = append(all, publicPort{"http_listen", "tcp", "web", number, dialled.web, string(s.HTTPListen)})
	} else {
		add("port", "tcp", "web", s.Port, dialled.web)
	}
	add("port", "udp", "QUIC", s.Port, dialled.QUIC)
	if !member {
		add("rtmp_port", "tcp", "RTMP", s.RTMPPort, dialled.RTMP)
		add("rtmps_port", "tcp", "RTMPS", s.RTMPSPort, dialled.RTMPS)
		add("srt_port", "udp", "SRT", s.SRTPort, dialled.SRT)
		add("whip_port", "udp", "WHIP", s.WHIPPort, dialled.WHIP)
	}
	return all
}

// firewallPorts returns the ports that clients must be able to reach, as in "443/tcp".
func (s Settings) firewallPorts(member bool) (all []string) {
	if s.local() {
		return nil
	}
	if s.behindProxy() && s.Cert == "" {
		all = append(all, "80/tcp") // for the ACME authority
	}
	for _, p := range s.publicPorts(member) {
		all = append(all, fmt.Sprintf("%d/%s", p.dialled, p.network))
	}
	if dialled := s.dialled(); dialled.QUIC != dialled.web {
		all = append(all, fmt.Sprintf("%d/tcp", dialled.QUIC)) // a relay's URL has one port for QUIC and WebSockets
	}
	return all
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
		if err := checkPorts(s.publicPorts(member)); err == nil || timing.Sleep(ctx, 50*time.Millisecond) != nil {
			return err
		}
	}
}

// checkPorts reports every public port that cannot be opened, before a part fails on it.
func checkPorts(all []publicPort) error {
	var errs []error
	for _, p := range all {
		if socket, err := open(p.network, p.address); err != nil {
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

// proxyAdvice is added, by network, when port 443 is in use.
var proxyAdvice = map[string]string{
	"tcp": "To run behind a web server, set --http-listen",
	"udp": "A web server holds this port while its HTTP/3 is on",
}

func (p publicPort) explain(err error) error {
	flag := "--" + strings.ReplaceAll(p.key, "_", "-")
	switch {
	case errors.Is(err, syscall.EADDRINUSE) && p.key == "port" && p.number == 443:
		return fmt.Errorf("%s is in use: stop the program that 'ss -lnp%.1s sport = :443' shows, or choose another port with --port. %s", p, p.network, proxyAdvice[p.network])
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s is in use: stop the program that 'ss -lnp%.1s sport = :%d' shows, or choose another port with %s", p, p.network, p.number, flag)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%s needs root: use sudo or the unit moqmesh-up, or choose a port above 1023 with %s", p, flag)
	case errors.Is(err, syscall.EADDRNOTAVAIL) && p.key != "http_listen":
		return fmt.Errorf("%s: --bind is not an address of this machine", p)
	}
	return fmt.Errorf("%s: %w", p, err)
}
