package web

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/webfiles"
	pages "github.com/moqmesh/moqmesh/web"
)

// folder has what the page loads. It is below "/" and has no route of its own, so that sessions over WebSocket may have
// any path.
const folder = "/play/"

// pageConfig is what the page cannot know by itself.
type pageConfig struct {
	Port        string   `json:"port,omitempty"`        // of WebTransport; "" = the page's own
	Sockets     bool     `json:"sockets,omitempty"`     // WebSockets alone: there is no QUIC
	Certificate string   `json:"certificate,omitempty"` // SHA-256 of a generated one, which browsers have to be told
	Ingest      []string `json:"ingest,omitempty"`      // addresses for encoders
}

// servePage answers a browser that opens the relay's address, and what the page asks for. false: it is another request.
func (r *Relay) servePage(w http.ResponseWriter, req *http.Request) bool {
	if req.Method != http.MethodGet && req.Method != http.MethodHead {
		return false
	}
	name, ours := strings.CutPrefix(req.URL.Path, folder)
	switch {
	case req.URL.Path == "/" && strings.Contains(req.Header.Get("Accept"), "text/html"):
		name = "home.html"
	case ours && name == "config.json":
		r.pageHeaders(w, req)
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(r.pageConfig(req))
		return true
	case !ours || !isPart(name):
		return false
	}
	r.pageHeaders(w, req)
	webfiles.Serve(w, req, name)
	return true
}

// isPart reports whether the page may load a file.
func isPart(name string) bool {
	switch path.Ext(name) {
	case ".js", ".css", ".svg":
		info, err := fs.Stat(pages.Files, name)
		return err == nil && !info.IsDir()
	}
	return false
}

func (r *Relay) pageHeaders(w http.ResponseWriter, req *http.Request) {
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(fetchWait))
	h := w.Header()
	h.Set("Content-Security-Policy", r.policy(req))
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer") // the page's address may have a token
	h.Set("Cache-Control", "no-cache")
	h.Add("Vary", "Accept")
}

func (r *Relay) pageConfig(req *http.Request) pageConfig {
	c := pageConfig{Port: r.port(req), Sockets: r.QUIC == nil, Ingest: r.Config().Web.Ingest}
	if r.Certs != nil && r.Certs.Names() == nil {
		c.Certificate = strings.TrimSpace(r.Certs.SHA256())
	}
	return c
}

// port is that of QUIC, unless it is the one that the request came to: then its number may be another outside.
func (r *Relay) port(req *http.Request) string {
	if r.QUIC == nil {
		return ""
	}
	_, port, _ := net.SplitHostPort(r.QUIC.String())
	if at, ok := req.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		if _, own, _ := net.SplitHostPort(at.String()); own == port {
			return ""
		}
	}
	return port
}

var plainHost = regexp.MustCompile(`^[a-z0-9._-]+$`)

// policy lets the page load its own files and connect to this relay, nothing else.
func (r *Relay) policy(req *http.Request) string {
	const most = "default-src 'self'; media-src 'self' blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'"
	host, port := hostName(req.Host), r.port(req)
	if port == "" {
		_, port, _ = net.SplitHostPort(req.Host)
	}
	switch {
	case !plainHost.MatchString(host): // policies have no IPv6 addresses
		return most + " https:"
	case port == "":
		return fmt.Sprintf("%s https://%s", most, host)
	}
	return fmt.Sprintf("%s https://%s:%s", most, host, port)
}
