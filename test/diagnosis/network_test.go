//go:build e2e && linux

package diagnosis

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
)

// network is a path in front of a server, which a case can spoil.
type network interface {
	Addr() string
	// Reshape changes both directions, as far as the protocol can be shaped.
	Reshape(netpath.Shape)
}

// newUDPNetwork puts a path for QUIC or SRT in front of a server.
func newUDPNetwork(t *testing.T, server string, shape netpath.Shape, seed uint64) network {
	proxy, err := udpproxy.Listen(udpproxy.Config{Server: server, Up: shape, Down: shape, Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		if err := proxy.Run(t.Context()); err != nil && t.Context().Err() == nil {
			t.Errorf("the proxy of %s: %v", server, err)
		}
	})
	return proxy
}

// segmentSize is what a TCP segment carries on Ethernet.
const segmentSize = 1448

// tcpNetwork limits the rate at which clients can send to a server.
type tcpNetwork struct {
	listener net.Listener
	limiter  *rate.Limiter
}

func newTCPNetwork(t *testing.T, server string, shape netpath.Shape) network {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &tcpNetwork{listener, rate.NewLimiter(rate.Limit(shape.Rate), 4*segmentSize)}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	context.AfterFunc(t.Context(), func() { _ = listener.Close() })
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { n.forward(t.Context(), client, server) })
		}
	})
	return n
}

func (n *tcpNetwork) Addr() string { return n.listener.Addr().String() }

func (n *tcpNetwork) Reshape(shape netpath.Shape) { n.limiter.SetLimit(rate.Limit(shape.Rate)) }

func (n *tcpNetwork) forward(ctx context.Context, client net.Conn, address string) {
	defer client.Close()
	server, err := net.DialTimeout("tcp", address, time.Minute)
	if err != nil {
		return
	}
	var back sync.WaitGroup
	defer back.Wait()
	defer server.Close()
	defer context.AfterFunc(ctx, func() { _ = client.Close() })()
	back.Go(func() { _, _ = io.Copy(client, server) }) // until either side closes
	segment := make([]byte, segmentSize)
	for {
		size, err := client.Read(segment)
		if err != nil || n.limiter.WaitN(ctx, size) != nil {
			return
		}
		if _, err := server.Write(segment[:size]); err != nil {
			return
		}
	}
}
