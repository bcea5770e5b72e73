package control

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/netip"
	"time"

	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

// Limits of a connection. Bodies are limited by each call.
const (
	headerTime  = 10 * time.Second
	requestTime = 30 * time.Second
	idleTime    = 2 * time.Minute
)

// Listen binds the configured addresses.
func (s *Server) Listen() (err error) {
	public := httpserve.Port{Key: "listen", Kind: "public", Addr: cmp.Or(s.cfg.Listen, ":0"), Server: httpserve.Server{
		Handler: clearReadDeadline(s.api), TLS: s.certs.Store, Grace: s.cfg.ShutdownPatience,
		ReadHeaderTimeout: headerTime, ReadTimeout: requestTime, WriteTimeout: requestTime, IdleTimeout: idleTime,
	}}
	s.ports, err = httpserve.Listen(context.Background(), s.log, public, httpserve.InternalPort(s.cfg.InternalListen, s.inside()))
	if err != nil {
		return err
	}
	if addr, _ := netip.ParseAddrPort(s.Addrs()["public"]); s.certs.Store == nil && !addr.Addr().IsLoopback() {
		s.log.Warn("serving plain HTTP to other machines: keys and tokens are not encrypted", "addr", addr.String())
	}
	return nil
}

// Addrs returns the bound addresses, by "public" and "internal".
func (s *Server) Addrs() map[string]string { return s.ports.Addrs() }

func (s *Server) expiry() expiry.Watch { return expiry.Watch{List: s.certs.Credentials, Log: s.log} }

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
