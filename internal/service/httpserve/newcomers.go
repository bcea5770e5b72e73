package httpserve

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"
)

// newcomers are the connections of a server whose first request has not reached the handler. [http.Server.Shutdown] would close
// them unanswered, and clients repeat a request only if its connection had been used before.
type newcomers struct {
	waiting sync.Map // by net.Conn, a chan struct{} that is closed when the connection leaves
}

type newcomerKey struct{}

// watch makes a server report its connections. [http.StateActive] is too early a sign: net/http may still drop the request.
func (n *newcomers) watch(server *http.Server) {
	connContext, handler := server.ConnContext, server.Handler
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		n.waiting.Store(conn, make(chan struct{}))
		return context.WithValue(connContext(ctx, conn), newcomerKey{}, conn)
	}
	server.ConnState = func(conn net.Conn, state http.ConnState) {
		if state == http.StateClosed {
			n.remove(conn)
		}
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.remove(r.Context().Value(newcomerKey{}))
		handler.ServeHTTP(w, r)
	})
}

func (n *newcomers) remove(conn any) {
	if left, ok := n.waiting.LoadAndDelete(conn); ok {
		close(left.(chan struct{}))
	}
}

// await waits until there are none, or for limit. The server must have stopped accepting.
func (n *newcomers) await(limit time.Duration) {
	timeout := time.After(limit)
	for _, left := range n.waiting.Range {
		select {
		case <-left.(chan struct{}):
		case <-timeout:
			return
		}
	}
}
