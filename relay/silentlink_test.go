package relay

import (
	"context"
	"io"
	"net"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// cuttable is a connection that loses what is written to it once cut has ended.
type cuttable struct {
	net.Conn
	cut context.Context
}

func (c cuttable) Write(p []byte) (int, error) {
	if c.cut.Err() != nil {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// cuttableWay returns a URL that leads to the same TCP server as another, until cut is called. Then both ends hear nothing more.
func cuttableWay(t *testing.T, to string) (way string, cut func()) {
	u, err := url.Parse(to)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cut := context.WithCancel(t.Context())
	var passing sync.WaitGroup
	t.Cleanup(passing.Wait)
	context.AfterFunc(t.Context(), func() { _ = l.Close() })
	server := u.Host
	passing.Go(func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			context.AfterFunc(t.Context(), func() { _ = near.Close() })
			if far, err := net.Dial("tcp", server); err == nil {
				context.AfterFunc(t.Context(), func() { _ = far.Close() })
				passing.Go(func() { _, _ = io.Copy(cuttable{far, ctx}, near) })
				passing.Go(func() { _, _ = io.Copy(cuttable{near, ctx}, far) })
			}
		}
	})
	u.Host = l.Addr().String()
	return u.String(), cut
}

// Without quic.idle_timeout it would take 30 s, which is longer than eventually waits.
func TestSilentLinkOverWebSocketEndsAtBothRelays(t *testing.T) {
	t.Parallel()
	hub := start(t)
	way, cut := cuttableWay(t, hub.url("ws", "/"))
	spoke := start(t, func(c *conf.Relay) {
		c.Cluster.Connect, c.QUIC.IdleTimeout, c.QUIC.KeepAlive = conf.Peers{{URL: way}}, 2*time.Second, time.Second
	})
	dial(t, hub.url("moqt", "/")).publish(t, "at/hub", "video")
	dial(t, spoke.url("ws", "/")).publish(t, "at/spoke", "video")
	eachHas := func(n int) func() bool {
		return func() bool {
			return len(hub.origin.Paths("at", moq.Reader{})) == n && len(spoke.origin.Paths("at", moq.Reader{})) == n
		}
	}
	eventually(t, "each relay has both broadcasts", eachHas(2))
	cut()
	eventually(t, "each relay has only its own", eachHas(1))
}
