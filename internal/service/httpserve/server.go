// Package httpserve is the HTTP server of all programs: listeners, TLS, timeouts, panics, shutdown, and the routes
// /metrics, /health and /ready. A [Server] serves one listener; a [Group] opens and runs all those of a program.
package httpserve

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// MaxHeaderBytes bounds the headers of a request.
const MaxHeaderBytes = 32 << 10

// Server says how requests are answered.
type Server struct {
	Handler http.Handler
	TLS     *certs.Store // nil = plain HTTP
	// OnHello is called with the first message of each TLS client; nil = nothing is.
	OnHello func(*tls.ClientHelloInfo)

	// Proxies are trusted to name their clients, which Handler then finds in a request's RemoteAddr.
	Proxies forwarded.Proxies
	// HTTP1ForProxies keeps Proxies from using HTTP/2, where closing one connection at the limit would cut many clients off.
	HTTP1ForProxies bool

	// These are the timeouts of [http.Server]; 0 = none, but a minute for IdleTimeout.
	ReadHeaderTimeout, ReadTimeout, WriteTimeout, IdleTimeout time.Duration

	// Grace is how long requests may continue when the server stops.
	Grace time.Duration
	// FirstRequestGrace comes before Grace. It is how long a server that stops waits for accepted connections to send their first
	// request, and accepts no others; 0 = it drops them.
	FirstRequestGrace time.Duration
	// CancelRequests ends the contexts of requests as soon as the server stops.
	CancelRequests bool
	// Trunks lets a [Front] send its requests over a trunk, if this program is behind one.
	Trunks bool
}

// Serve answers on l until that fails, or until ctx ends, which is no error. It closes l.
func (s Server) Serve(ctx context.Context, l net.Listener, log *slog.Logger) error {
	server := s.httpServer(log)
	if s.CancelRequests {
		server.BaseContext = func(net.Listener) context.Context { return ctx }
	}
	if secret := os.Getenv(BehindFront); s.Trunks && secret != "" {
		trunks := newTrunks(ctx, s, server.Handler, secret, log)
		defer trunks.stop()
		server.Handler = trunks
	}
	shared, limited := l.(sharedListener)
	if s.TLS != nil {
		l = tls.NewListener(l, s.tlsConfig())
	}
	var fresh newcomers
	if s.FirstRequestGrace > 0 {
		fresh.watch(server)
	}
	acceptEnded, stopped := make(chan struct{}), make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		if s.FirstRequestGrace > 0 {
			_ = l.Close() // server.Serve notices
			<-acceptEnded
			fresh.await(s.FirstRequestGrace)
		}
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Grace)
		defer cancel()
		if server.Shutdown(grace) != nil {
			if limited {
				shared.clients.closeAll()
			}
			_ = server.Close() // its error would be that of closing l again
		}
	})
	err := server.Serve(l)
	close(acceptEnded)
	if !errors.Is(err, http.ErrServerClosed) && stop() {
		return err
	}
	<-stopped
	return nil
}

func (s Server) httpServer(log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: logPanics(countRequests(resolveClients(s.Proxies, linkToFront(s.Handler))), log), ConnContext: withClient,
		ReadHeaderTimeout: s.ReadHeaderTimeout, ReadTimeout: s.ReadTimeout, WriteTimeout: s.WriteTimeout,
		IdleTimeout: cmp.Or(s.IdleTimeout, time.Minute), MaxHeaderBytes: MaxHeaderBytes,
		HTTP2:    &http.HTTP2Config{MaxConcurrentStreams: 250},
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug), // any client can cause these lines
	}
}

// logPanics logs a handler's panic as an error; net/http would put it among the debug lines of ErrorLog.
func logPanics(next http.Handler, log *slog.Logger) http.Handler {
	lines := &throttle.Lines{Every: time.Minute, Burst: 5}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			cause := recover()
			if cause == nil {
				return
			}
			if cause != http.ErrAbortHandler { // by which a handler cuts a response short on purpose
				if repeats, ok := lines.Allow(time.Now(), "", ""); ok {
					log.Error("request handler panicked; please report this",
						"err", fmt.Sprintf("%v\n%s", cause, debug.Stack()), "repeats", repeats)
				}
			}
			panic(http.ErrAbortHandler)
		}()
		next.ServeHTTP(w, r)
	})
}
