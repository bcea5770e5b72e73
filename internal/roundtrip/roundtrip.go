// Package roundtrip measures the round-trip time to a relay without a session, and so without credentials.
package roundtrip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq/address"
)

const (
	maxAddresses   = 4 // of one host name
	resolveTimeout = 3 * time.Second
	connectTimeout = 2 * time.Second
)

// Measure returns the round-trip time to the relay at a URL. It times the Version Negotiation of QUIC, or a TCP handshake
// if that gets no answer. It takes at most 8 s, and sends at most four datagrams and opens one connection to each of four
// addresses of the host. With udp://HOST:PORT or tcp://HOST:PORT it uses only that protocol.
func Measure(ctx context.Context, rawURL string) (time.Duration, error) {
	hostPort, onlyUDP := strings.CutPrefix(rawURL, "udp://")
	if onlyUDP { // no relay's URL has this scheme
		rawURL = "https://" + hostPort
	}
	addrs, err := resolve(ctx, rawURL)
	if err != nil {
		return 0, err
	}
	if onlyUDP {
		return fastest(ctx, addrs, timeQUIC)
	}
	if strings.HasPrefix(rawURL, "tcp://") {
		return fastest(ctx, addrs, timeTCP)
	}
	rtt, errQUIC := fastest(ctx, addrs, timeQUIC)
	if errQUIC == nil {
		return rtt, nil
	}
	rtt, errTCP := fastest(ctx, addrs, timeTCP)
	if errTCP != nil {
		return 0, fmt.Errorf("QUIC: %w; TCP: %w", errQUIC, errTCP)
	}
	return rtt, nil
}

// resolve returns at least one address with its port. It is done first, so that the time for DNS is not measured.
func resolve(ctx context.Context, rawURL string) ([]string, error) {
	u, err := address.Parse(rawURL)
	if err != nil {
		return nil, err
	}
	if u.Hostname() == "" {
		return nil, errors.New("not a URL with a host")
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupHost(ctx, u.Hostname())
	if err != nil {
		return nil, err
	}
	addrs = addrs[:min(len(addrs), maxAddresses)]
	for i, ip := range addrs {
		addrs[i] = net.JoinHostPort(ip, cmp.Or(u.Port(), address.Port(u.Scheme), address.Port("https")))
	}
	return addrs, nil
}

// fastest measures all addresses at once, and returns the first result, or the last error if there is none.
func fastest(ctx context.Context, addrs []string, measure func(context.Context, string) (time.Duration, error)) (time.Duration, error) {
	type result struct {
		rtt time.Duration
		err error
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result, len(addrs))
	for _, addr := range addrs {
		running.Go(func() {
			rtt, err := measure(ctx, addr)
			results <- result{rtt, err}
		})
	}
	var r result
	for range addrs {
		r = <-results
		if r.err == nil {
			break
		}
	}
	return r.rtt, r.err
}

// timeTCP returns how long a TCP handshake takes.
func timeTCP(ctx context.Context, addr string) (time.Duration, error) {
	dialer := net.Dialer{Timeout: connectTimeout}
	began := time.Now()
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	return time.Since(began), nil
}
