package listener

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
)

// Server is an HTTP server with its listener.
type Server struct {
	*Listener
	srv *http.Server
	tls *certs.Store // nil: plain
}

// ListenHTTP opens a TCP socket for an HTTP server. timeout bounds the reading of a request; 0 = no bound.
func ListenHTTP(name, addr string, forClients bool, store *certs.Store, h http.Handler, timeout time.Duration, log *slog.Logger) (*Server, error) {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	return &Server{Listener: New(ln, name, forClients, log), tls: store, srv: &http.Server{
		Handler:        h,
		ReadTimeout:    timeout,
		IdleTimeout:    time.Minute,
		MaxHeaderBytes: 32 << 10,
		ErrorLog:       slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}}, nil
}

// Serve answers requests until ctx ends. Requests and WebSocket sessions under way then have a
// second to end.
func (s *Server) Serve(ctx context.Context) error {
	s.srv.BaseContext = func(net.Listener) context.Context { return ctx }
	stopped := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		grace, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if s.srv.Shutdown(grace) != nil {
			s.srv.Close()
		}
	})
	ln := net.Listener(s.Listener)
	if s.tls != nil {
		ln = tls.NewListener(ln, s.tls.TLS("h2", "http/1.1"))
	}
	err := s.srv.Serve(ln)
	if !stop() {
		<-stopped
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
