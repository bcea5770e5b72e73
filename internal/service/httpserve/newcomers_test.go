package httpserve

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// oneConnection is a listener with one connection in its queue.
type oneConnection struct {
	net.Listener
	queue chan net.Conn
	close func()
}

func (l oneConnection) Accept() (net.Conn, error) {
	if conn, ok := <-l.queue; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l oneConnection) Close() error {
	l.close()
	return nil
}

func TestStopWaitsForFirstRequests(t *testing.T) {
	const limit, grace, delay = 3 * time.Second, time.Second, 200 * time.Millisecond
	ask := func(t *testing.T, conn net.Conn) {
		_, _ = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: a\r\n\r\n") // reading fails too
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Errorf("the request got no answer: %v", err)
			return
		}
		_ = response.Body.Close() // it is empty
	}
	for name, tt := range map[string]struct {
		client     func(*testing.T, net.Conn)
		stopWithin time.Duration
	}{
		"asks":   {ask, grace},
		"leaves": {func(_ *testing.T, conn net.Conn) { _ = conn.Close() }, grace},
		"silent": {func(*testing.T, net.Conn) {}, limit + grace},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, accepted := net.Pipe()
				queue := make(chan net.Conn, 1)
				queue <- accepted
				l := oneConnection{queue: queue, close: sync.OnceFunc(func() { close(queue) })}
				s := Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), FirstRequestGrace: limit, Grace: grace}
				ctx, stop := context.WithCancel(t.Context())
				ended := make(chan error)
				go func() { ended <- s.Serve(ctx, l, slog.New(slog.DiscardHandler)) }()
				synctest.Wait()
				stop()
				start := time.Now()
				time.Sleep(delay)
				select {
				case <-queue:
				default:
					t.Error("the server still accepts connections")
				}
				tt.client(t, client)
				if err := <-ended; err != nil || time.Since(start) > tt.stopWithin {
					t.Errorf("Serve = %v after %v, want nil within %v", err, time.Since(start), tt.stopWithin)
				}
			})
		})
	}
}
