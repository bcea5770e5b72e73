package control

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"time"
)

// Limits of a connection. Bodies are limited by each call.
const (
	headerTime  = 10 * time.Second
	requestTime = 30 * time.Second
	idleTime    = 2 * time.Minute
	maxHeader   = 32 << 10
)

// serve answers requests on a listener until ctx ends, and then finishes those in progress.
func (s *Server) serve(ctx context.Context, l net.Listener, h http.Handler) error {
	server := &http.Server{
		Handler: s.logPanics(clearReadDeadline(h)), ReadHeaderTimeout: headerTime, ReadTimeout: requestTime, WriteTimeout: requestTime, IdleTimeout: idleTime,
		MaxHeaderBytes: maxHeader, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	stopped := make(chan struct{})
	unasked := context.AfterFunc(ctx, func() {
		defer close(stopped)
		patience, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.ShutdownPatience)
		defer cancel()
		if err := server.Shutdown(patience); err != nil {
			server.Close()
		}
	})
	err := server.Serve(l)
	if unasked() {
		return err
	}
	<-stopped
	return nil
}

// logPanics logs a panic of a handler; net/http reports it at debug level only.
func (s *Server) logPanics(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			if cause := recover(); cause != nil {
				s.log.Error("request handler panicked; please report this", "err", fmt.Sprintf("%v\n%s", cause, debug.Stack()))
				panic(http.ErrAbortHandler)
			}
		}()
		next.ServeHTTP(w, r)
	})
}

// clearReadDeadline removes the read deadline once the body has been read. net/http keeps reading to notice that a
// client disconnects, and a deadline that expires while the store is slow would cancel this call and every later one on
// the connection.
func clearReadDeadline(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Body = &timedBody{r.Body, w}
		next.ServeHTTP(w, r)
	})
}

type timedBody struct {
	io.ReadCloser
	w http.ResponseWriter
}

func (b *timedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF {
		_ = http.NewResponseController(b.w).SetReadDeadline(time.Time{})
	}
	return n, err
}
