package listener

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/unsent"
)

// Server is an HTTP server with its listener.
type Server struct {
	*Listener
	server httpserve.Server
}

// ListenHTTP opens a TCP socket for an HTTP server. timeout bounds the reading of a request; 0 = no bound.
func ListenHTTP(name, addr string, forClients bool, store *certs.Store, h http.Handler, timeout time.Duration, log *slog.Logger) (*Server, error) {
	ln, err := unsent.Listen(addr)
	if err != nil {
		return nil, err
	}
	server := httpserve.Server{Handler: h, TLS: store, ReadTimeout: timeout, Grace: time.Second, CancelRequests: true, Trunks: forClients}
	return &Server{Listener: New(ln, name, forClients, log), server: server}, nil
}

// Serve answers requests until ctx ends. Requests and WebSocket sessions under way then have a
// second to end.
func (s *Server) Serve(ctx context.Context) error { return s.server.Serve(ctx, s.Listener, s.log) }
