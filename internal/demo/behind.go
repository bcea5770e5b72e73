package demo

import (
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/parts"
)

// passOn lets target answer what is asked for at path. So a browser has to accept one certificate of one server.
func passOn(path string, target *url.URL) http.Handler {
	proxy := parts.Forward(path, target, "This part of the demo does not answer.")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if inClear(r) && asksPassword(r.URL.Path) {
			http.Redirect(w, r, "https://"+r.Host+r.URL.RequestURI(), http.StatusTemporaryRedirect)
			return
		}
		proxy.ServeHTTP(w, r)
	})
}

// inClear says whether others in the network can read a request.
func inClear(r *http.Request) bool {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	ip := net.ParseIP(host)
	return r.TLS == nil && ip != nil && !ip.IsLoopback()
}

func asksPassword(path string) bool {
	return path == "/operator" || strings.HasPrefix(path, "/operator/")
}
