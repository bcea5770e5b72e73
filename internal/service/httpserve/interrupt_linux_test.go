package httpserve

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"
)

// A client that reads nothing gets little into the kernel's buffers, and its blocked write can be ended.
func TestStalledClient(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	g, err := Listen(t.Context(), log, Port{Addr: "127.0.0.1:0", Connections: 1})
	if err != nil {
		t.Fatal(err)
	}
	l := g.ports[0].listener
	serving, stop := context.WithCancel(t.Context())
	defer stop()
	server := Server{Grace: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer stop()
		ctx, cancel := context.WithTimeout(r.Context(), 100*time.Millisecond)
		defer cancel()
		defer Interrupt(ctx, w)()
		if n, err := w.Write(make([]byte, 16<<20)); err == nil || n > 1<<20 {
			t.Errorf("Write = %d, %v", n, err)
		}
	})}
	client, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	if _, err = io.WriteString(client, "GET / HTTP/1.0\r\n\r\n"); err == nil {
		err = server.Serve(serving, l, log)
	}
	if err != nil {
		t.Error(err)
	}
}
