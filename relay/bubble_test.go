package relay

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
)

// bubble is a relay in a synctest bubble, where what happens at a certain time happens
// exactly then, however busy the machine is. It takes raw QUIC and WebTransport at
// 10.0.0.1, from clients that are dialled with link.
type bubble struct {
	*Relay
	net     *simlink.Network
	clients int
}

// linkDelay is how long a packet takes between the relay of a bubble and its clients.
const linkDelay = 10 * time.Millisecond

// inBubble runs a relay until the test ends. Call it first of all.
func inBubble(t *testing.T, edits ...edit) *bubble {
	t.Helper()
	t.Cleanup(func() { time.Sleep(20 * time.Second) }) // closed connections take their time
	cfg := testConfig()
	for _, e := range edits {
		e(&cfg)
	}
	b := &bubble{net: simlink.New(t, 1)}
	r, err := New(cfg, Options{})
	if err == nil {
		err = r.certs.Load(t.Context())
	}
	if err == nil {
		err = r.takeQUIC(b.net.Host("10.0.0.1:443", simlink.Line{}), &cfg)
	}
	if err != nil {
		t.Fatal(err)
	}
	b.Relay = r
	ctx, stop := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() {
		defer close(over)
		r.quic.Serve(ctx, r.serveIncoming)
	}()
	t.Cleanup(func() {
		r.sessions.CloseAll(session.CodeNoError, "")
		stop()
		<-over
	})
	return b
}

// link gives a client a line of its own.
func (b *bubble) link(c *client.Config) {
	b.clients++
	h := b.net.Host(fmt.Sprintf("10.0.1.%d:1", b.clients), simlink.Line{Delay: linkDelay})
	c.Dial.Listen = func(string) (net.PacketConn, error) { return h, nil }
}
