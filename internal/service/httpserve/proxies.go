package httpserve

import (
	"crypto/tls"
	"net/http"
	"net/netip"

	"github.com/moqmesh/moqmesh/internal/forwarded"
)

// resolveClients replaces the RemoteAddr of a request from a trusted proxy with the address of its client, and port 0.
// A proxy reuses its connections for other clients, so they belong to an account only while its request lasts.
func resolveClients(proxies forwarded.Proxies, next http.Handler) http.Handler {
	if len(proxies) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !proxies.Forwarded(r) {
			next.ServeHTTP(w, r)
			return
		}
		if c, ok := r.Context().Value(clientKey{}).(*client); ok && r.ProtoMajor == 1 {
			defer c.claim("")
		}
		resolved := *r
		resolved.RemoteAddr = netip.AddrPortFrom(proxies.Client(r), 0).String()
		next.ServeHTTP(w, &resolved)
	})
}

// tlsConfig returns the configuration of a server with certificates.
func (s Server) tlsConfig() *tls.Config {
	cfg, http1 := s.TLS.TLS("h2", "http/1.1"), s.TLS.TLS("http/1.1")
	usual := cfg.GetConfigForClient
	cfg.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if s.OnHello != nil {
			s.OnHello(hello)
		}
		if !s.HTTP1ForProxies || !s.Proxies.Trusts(forwarded.Peer(hello.Conn.RemoteAddr().String())) {
			return usual(hello)
		}
		if withRoots, err := http1.GetConfigForClient(hello); withRoots != nil || err != nil {
			return withRoots, err
		}
		return http1, nil
	}
	return cfg
}
