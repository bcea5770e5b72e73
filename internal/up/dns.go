package up

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/up/parts"
)

const (
	lookupTimeout = 5 * time.Second
	probeTimeout  = 2 * time.Second
)

// lookUp returns the addresses of the public name.
func lookUp(ctx context.Context, name string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupHost(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("%s was not found in DNS: add an A or AAAA record with the public address of this machine", name)
	}
	return addrs, nil
}

// checkName finds out whether the public name leads to a listener that nobody serves yet. An error means that it does
// not. A doubt means that this cannot be told from here, as behind a NAT that does not loop connections back.
func checkName(ctx context.Context, name string, ln *net.TCPListener) (doubt, err error) {
	addrs, err := lookUp(ctx, name)
	if err != nil {
		return nil, err
	}
	port, found := ln.Addr().(*net.TCPAddr).Port, strings.Join(addrs, ", ")
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", net.JoinHostPort(name, strconv.Itoa(port)))
	if err != nil {
		return fmt.Errorf("%s points to %s, whose TCP port %d cannot be reached from here. That is normal behind a NAT; otherwise check the DNS record and the firewall", name, found, port), nil
	}
	// A TLS hello, so that a load balancer which routes by server name passes it on.
	nonce := parts.NewKey("")
	var sending sync.WaitGroup
	defer sending.Wait()
	defer func() { _ = conn.Close() }()
	sending.Go(func() {
		_ = tls.Client(conn, &tls.Config{ServerName: name, NextProtos: []string{nonce}}).HandshakeContext(ctx)
	})
	if !receives(ln, nonce) {
		return nil, fmt.Errorf("%s points to %s, where another server answers on TCP port %d: point the DNS record at this machine", name, found, port)
	}
	return nil, nil
}

// receives reports whether a TLS client offers the listener a protocol within probeTimeout. Other clients are turned
// away, as they would be without a certificate.
func receives(ln *net.TCPListener, protocol string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	var (
		found   atomic.Bool
		clients errgroup.Group
	)
	clients.SetLimit(256)
	cfg := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedProtos, protocol) {
			found.Store(true)
			cancel()
		}
		return nil, io.EOF
	}}
	clients.Go(func() error {
		<-ctx.Done()
		return ln.SetDeadline(time.Now())
	})
	for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
		clients.Go(func() error {
			_ = tls.Server(conn, cfg).HandshakeContext(ctx) // it always fails
			return conn.Close()
		})
	}
	_, _ = clients.Wait(), ln.SetDeadline(time.Time{}) // serving reports a broken listener
	return found.Load()
}
