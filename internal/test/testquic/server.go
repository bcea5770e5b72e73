// Package testquic serves QUIC and WebTransport on loopback for tests.
package testquic

import (
	"context"
	"net"
	"testing"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Serve calls handle for each connection that offers one of the protocols, until the test ends. It returns its address.
// The certificate is self-signed.
func Serve(t *testing.T, alpns []string, handle func(context.Context, *transport.Incoming)) net.Addr {
	t.Helper()
	store, err := certs.New(certs.Config{Generate: []string{"localhost"}})
	if err == nil {
		err = store.Load(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l, err := transport.Listen(pc, transport.ListenConfig{ALPNs: alpns, TLS: store.TLS()})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		l.Serve(ctx, handle)
	}()
	t.Cleanup(func() { cancel(); <-done })
	return l.Addr()
}
