//go:build timing

package timing

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/websocket"
)

// saturatedSocket is a WebSocket over a line, on which the server sends as much as it can at a low priority.
type saturatedSocket struct {
	server, client *qmux.Conn
	counter
}

// counter counts the bytes that are written to it.
type counter struct{ received atomic.Int64 }

func (c *counter) Write(p []byte) (int, error) {
	c.received.Add(int64(len(p)))
	return len(p), nil
}

func (c *counter) await(t *testing.T, bytes int64) {
	t.Helper()
	testproc.Eventually(t, "data arrives", func() error {
		if c.received.Load() < bytes {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// rate returns the bytes per second with which an amount arrives, once half as much has ended the slow start.
func (c *counter) rate(t *testing.T, amount int64) float64 {
	t.Helper()
	c.await(t, amount/2)
	began, before := time.Now(), c.received.Load()
	c.await(t, before+amount)
	return float64(c.received.Load()-before) / time.Since(began).Seconds()
}

func layLine(t *testing.T, shape netpath.Shape) (near, far *testnet.Host, line *testnet.Line) {
	t.Helper()
	near, far = testnet.NewHost(t, "server", "10.199.0.1"), testnet.NewHost(t, "client", "10.199.0.2")
	line = testnet.NewLine(t, near, far, 1)
	line.Reshape(shape)
	return near, far, line
}

// flood writes until that fails.
func flood(w io.Writer) {
	for frame := make([]byte, 20_000); ; {
		if _, err := w.Write(frame); err != nil {
			return
		}
	}
}

// plainTCPRate returns the bytes per second of a plain download over a line.
func plainTCPRate(t *testing.T, shape netpath.Shape) float64 {
	t.Helper()
	var running sync.WaitGroup
	defer running.Wait()
	near, far, line := layLine(t, shape)
	ln := near.ListenAt(t, line.Server)
	defer func() { _ = ln.Close() }()
	client, err := far.Dial(t.Context(), "tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	server, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	var c counter
	running.Go(func() { flood(server) })
	running.Go(func() { _, _ = io.Copy(&c, client) })
	return c.rate(t, int64(shape.Rate))
}

// A proxy puts a handler behind itself.
type proxy func(*testing.T, http.Handler) http.Handler

func noProxy(_ *testing.T, h http.Handler) http.Handler { return h }

func demoProxy(t *testing.T, h http.Handler) http.Handler {
	inner := httptest.NewServer(h)
	t.Cleanup(inner.Close)
	return parts.Forward("/", &url.URL{Scheme: "http", Host: inner.Listener.Addr().String(), Path: "/"}, "")
}

func trunkProxy(t *testing.T, h http.Handler) http.Handler {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		_ = httpserve.Server{Handler: h, Trunks: true}.Serve(t.Context(), inner, slog.New(slog.DiscardHandler))
	})
	t.Cleanup(serving.Wait)
	return parts.ForwardOverTrunk("/", inner.Addr().String(), os.Getenv(httpserve.BehindFront), "")
}

func saturateSocket(t *testing.T, shape netpath.Shape, via proxy) *saturatedSocket {
	t.Helper()
	near, far, line := layLine(t, shape)
	alpns, accepted := []string{"moq-lite-05"}, make(chan *qmux.Conn, 1)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if conn, _, err := websocket.Accept(w, r, websocket.AcceptOptions{ALPNs: alpns}); err == nil {
			accepted <- conn
		}
	})
	ln := near.ListenAt(t, line.Server)
	testnet.Serve(t, ln, via(t, handler))
	client, _, err := websocket.Dial(t.Context(), "ws://"+ln.Addr().String(), nil, websocket.DialOptions{
		ALPNs: alpns, DialContext: far.Dial, Conn: qmux.Config{ConnWindow: 32 << 20, StreamWindow: 16 << 20},
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &saturatedSocket{server: <-accepted, client: client}
	var running sync.WaitGroup // all of them fail when the test ends
	t.Cleanup(func() {
		line.Reshape(netpath.Shape{})
		running.Wait()
	})
	running.Go(func() { _ = s.server.Run(t.Context()) })
	running.Go(func() { _ = s.client.Run(t.Context()) })
	out, in := s.open(t, 5)
	running.Go(func() { _, _ = io.Copy(s, in) })
	running.Go(func() { flood(out) })
	return s
}

// open returns both ends of a new stream, once its first byte has arrived.
func (s *saturatedSocket) open(t *testing.T, urgency int8) (io.Writer, io.Reader) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
	defer cancel()
	if err := s.server.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	out, err := s.server.OpenUniStream()
	if err != nil {
		t.Fatal(err)
	}
	out.SetPriority(urgency)
	if err := out.TryWrite([]byte{0}); err != nil {
		t.Fatal(err)
	}
	in, err := s.client.AcceptUniStream(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return out, in
}

// TestPrioritiesOverTCP: on a slow line an urgent stream waits for little more than what is in flight.
// A long, fast line is still filled. Both also hold behind the proxies of "moqmesh up" and the demo.
func TestPrioritiesOverTCP(t *testing.T) {
	const rate = 40e6 / 8
	long := netpath.Shape{Rate: rate, Delay: 50 * time.Millisecond, Queue: rate / 2}
	plain := plainTCPRate(t, long)
	t.Setenv(httpserve.BehindFront, "secret")
	for name, via := range map[string]proxy{"direct": noProxy, "demo": demoProxy, "up": trunkProxy} {
		t.Run("slow, "+name, func(t *testing.T) {
			t.Parallel()
			s := saturateSocket(t, netpath.Shape{Rate: 750_000 / 8, Delay: 20 * time.Millisecond, Queue: 15_000}, via)
			s.await(t, 300_000)
			ahead := int64(1 << 30) // the least of some, since a lost packet holds everything up
			for range 3 {
				before := s.received.Load()
				s.open(t, 3)
				ahead = min(ahead, s.received.Load()-before)
			}
			if t.Logf("%d bytes came before the urgent one", ahead); ahead > 64_000 {
				t.Error("want 64,000 before it at most")
			}
		})
		t.Run("long, "+name, func(t *testing.T) {
			got := saturateSocket(t, long, via).rate(t, rate)
			t.Logf("%.0f %% of the line is used, and %.0f %% by plain TCP", 100*got/rate, 100*plain/rate)
			if got < 0.4*plain {
				t.Error("want at least 0.4 times the rate of plain TCP")
			}
		})
	}
}
