package httpclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// attemptDelay is the head start of each address over the next one: RFC 8305, section 5.
	attemptDelay = 250 * time.Millisecond
	// dialTimeout limits a dial with all its addresses and handshakes.
	dialTimeout = 15 * time.Second
	// maxFailures bounds the addresses whose failure is remembered.
	maxFailures = 256
)

// server is what a URL names.
type server struct {
	address string // host and port
	tls     bool
}

// conn is a TCP connection to one address of a server.
type conn struct {
	net.Conn
	server server
	ip     string // with the port
}

// dialer connects to the first address of a name that completes its handshakes. The dialer of package net races only IPv6
// against IPv4, and waits at least two seconds for each silent address of one family.
type dialer struct {
	trust  func() *tls.Config // nil = the system's
	lookup func(ctx context.Context, host string) ([]string, error)

	mu     sync.Mutex           // guards failed
	failed map[string]time.Time // when an address last failed, by IP and port
}

func (d *dialer) tlsConfig() *tls.Config {
	cfg := new(tls.Config)
	if d.trust != nil {
		cfg = cmp.Or(d.trust().Clone(), cfg)
	}
	cfg.NextProtos = []string{"http/1.1"}
	return cfg
}

func (d *dialer) dial(ctx context.Context, to server) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	ips, err := d.resolve(ctx, to)
	if err != nil {
		return nil, err
	}
	return d.race(ctx, to, ips)
}

// moved reports whether another address of a connection's server answers, while its own does not.
func (d *dialer) moved(ctx context.Context, c *conn) bool {
	ips, err := d.resolve(ctx, c.server)
	others := slices.DeleteFunc(ips, func(ip string) bool { return ip == c.ip })
	if err != nil || len(others) == 0 {
		return false
	}
	winner, err := d.race(ctx, c.server, append([]string{c.ip}, others...))
	if err != nil {
		return false
	}
	_ = winner.Close() // nothing was sent
	return unwrap(winner).ip != c.ip
}

// resolve returns the addresses of a server, with its port. Those that have failed come last, the latest at the end.
func (d *dialer) resolve(ctx context.Context, to server) ([]string, error) {
	host, port, err := net.SplitHostPort(to.address)
	if err != nil || host == "" {
		return []string{to.address}, err
	}
	hosts, err := d.lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	var ips []string
	for _, ip := range alternateFamilies(hosts) {
		ips = append(ips, net.JoinHostPort(ip, port))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	slices.SortStableFunc(ips, func(a, b string) int { return d.failed[a].Compare(d.failed[b]) })
	return ips, nil
}

// alternateFamilies takes IPv6 and IPv4 in turns, beginning with the resolver's choice: RFC 8305, section 4.
func alternateFamilies(ips []string) (mixed []string) {
	var first, second []string
	for _, ip := range ips {
		if strings.Contains(ip, ":") == strings.Contains(ips[0], ":") {
			first = append(first, ip)
		} else {
			second = append(second, ip)
		}
	}
	for i, ip := range first {
		mixed = append(mixed, ip)
		if i < len(second) {
			mixed = append(mixed, second[i])
		}
	}
	return append(mixed, second[min(len(first), len(second)):]...)
}

// attempt is the result of connecting to one address.
type attempt struct {
	index int
	conn  net.Conn
	err   error
}

// race tries addresses in order, each when the one before has failed or used up its head start. It returns the first connection,
// or else the first error. ips is not empty.
func (d *dialer) race(ctx context.Context, to server, ips []string) (_ net.Conn, firstErr error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, over := make(chan attempt), make(chan struct{})
	defer close(over)
	try := func(i int) {
		c, err := d.connect(ctx, to, ips[i])
		select {
		case results <- attempt{i, c, err}:
		case <-over:
			if err == nil {
				_ = c.Close() // it has lost
			}
		}
	}
	for started, ended := 0, 0; ended < len(ips); {
		var next <-chan time.Time
		if started < len(ips) {
			go try(started)
			started++
			next = time.After(attemptDelay)
		}
		select {
		case <-next:
		case result := <-results:
			if result.err == nil {
				d.noteWinner(ips[result.index], ips[:result.index])
				return result.conn, nil
			}
			firstErr = cmp.Or(firstErr, result.err)
			ended++
		}
	}
	return nil, firstErr
}

// connect includes the handshake of TLS, since the kernel accepts connections even for a process that hangs.
func (d *dialer) connect(ctx context.Context, to server, ip string) (net.Conn, error) {
	tcp, err := new(net.Dialer).DialContext(ctx, "tcp", ip)
	if err != nil {
		return nil, err
	}
	plain := &conn{Conn: tcp, server: to, ip: ip}
	if !to.tls {
		return plain, nil
	}
	cfg := d.tlsConfig()
	if cfg.ServerName == "" {
		cfg.ServerName, _, _ = net.SplitHostPort(to.address) // resolve has checked it
	}
	secure := tls.Client(plain, cfg)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = tcp.Close() // the handshake's error says more
		return nil, err
	}
	return secure, nil
}

// noteWinner records that an address has answered before others that had a head start.
func (d *dialer) noteWinner(winner string, losers []string) {
	for _, ip := range losers {
		d.noteFailure(ip)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.failed, winner)
}

func (d *dialer) noteFailure(ip string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failed == nil || len(d.failed) >= maxFailures {
		d.failed = make(map[string]time.Time)
	}
	d.failed[ip] = time.Now()
}
