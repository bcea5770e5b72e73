package httpserve

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// limitedServer takes 8 connections. The path of a request names its account; with ?wait the response stays open.
func limitedServer(t *testing.T) (*httptest.Server, *atomic.Uint64) {
	log, evicted := slog.New(slog.DiscardHandler), new(atomic.Uint64)
	g, err := Listen(t.Context(), log, Port{Addr: "127.0.0.1:0", Clients: NewClients(8, evicted, log)})
	if err != nil {
		t.Fatal(err)
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		Claim(r, r.URL.Path[1:])
		if r.URL.RawQuery == "wait" && http.NewResponseController(w).Flush() == nil {
			<-r.Context().Done()
		}
	})
	s := &httptest.Server{Listener: g.ports[0].listener, Config: Server{Handler: handler}.httpServer(log), EnableHTTP2: true}
	t.Cleanup(s.Close)
	return s, evicted
}

func askOn(conn net.Conn, account string) error {
	if _, err := fmt.Fprintf(conn, "GET /%s/cam HTTP/1.1\r\nHost: x\r\n\r\n", account); err != nil {
		return err
	}
	res, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

func TestAccountsShareConnections(t *testing.T) {
	s, evicted := limitedServer(t)
	s.Start()
	connect := func(account string) net.Conn {
		conn, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		if err = conn.SetDeadline(time.Now().Add(time.Minute)); err == nil && account != "" {
			err = askOn(conn, account)
		}
		if err != nil {
			t.Fatalf("a new connection of %s: %v", account, err)
		}
		return conn
	}
	other, busy, idle := connect("b"), connect("a"), connect("a")
	for range 20 {
		connect("a")
		if err := askOn(busy, "a"); err != nil {
			t.Fatalf("a busy connection has given way before idle ones: %v", err)
		}
	}
	for range 20 {
		connect("") // it never sends a request
	}
	connect("c")
	if err := askOn(other, "b"); err != nil {
		t.Errorf("the other account's connection: %v", err)
	}
	if err := askOn(idle, "a"); err == nil || evicted.Load() != 44-8 {
		t.Errorf("%d of 44 connections were closed; the longest idle one has the error %v", evicted.Load(), err)
	}
}

func TestOpenRequestsCountAsConnections(t *testing.T) {
	s, evicted := limitedServer(t)
	s.StartTLS()
	var open sync.WaitGroup
	wait := func() error {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+"/a?wait", nil)
		res, err := s.Client().Do(req)
		if err == nil {
			open.Go(func() { _, _ = res.Body.Read(make([]byte, 1)); _ = res.Body.Close() })
		}
		return err
	}
	for i := range 8 * requestsPerConnection {
		if err := wait(); err != nil || evicted.Load() > 0 {
			t.Fatalf("request %d: %v, %d connections closed", i, err, evicted.Load())
		}
	}
	if err := wait(); err == nil || evicted.Load() != 1 {
		t.Fatalf("a request beyond the limit: %v, %d connections closed", err, evicted.Load())
	}
	open.Wait()
}
