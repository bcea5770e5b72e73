package transport

import (
	"context"
	"crypto/tls"
	"net"
	"testing"

	"golang.org/x/net/ipv4"
)

// TestListenerReadsBatches: quic-go is given the socket of package udp. Without it all works, at more CPU time.
func TestListenerReadsBatches(t *testing.T) {
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l, err := Listen(pc, ListenConfig{TLS: &tls.Config{}})
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := l.Transport().Conn.(interface {
		ReadBatch([]ipv4.Message, int) (int, error)
	}); !ok {
		t.Errorf("quic-go is given a %T", l.Transport().Conn)
	}
	ctx, stop := context.WithCancel(t.Context())
	stop()
	l.Serve(ctx, nil)
}
