package demo

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// ServeAdmin passes an agent's calls on to the admin port of its relay until ctx ends, and closes ln. The relay dials
// wires where the fleet file has relays, so their addresses are replaced in what it answers.
func ServeAdmin(ctx context.Context, ln net.Listener, port string, wires []*Wire) error {
	return serveReplacing(ctx, ln, port, hidingWires(wires))
}

// hidingWires replaces the addresses of wires with those of the relays that they lead to.
func hidingWires(wires []*Wire) *strings.Replacer {
	var pairs []string
	for _, w := range wires {
		pairs = append(pairs, "//"+w.Addr()+"/", "//"+w.Server()+"/")
	}
	return strings.NewReplacer(pairs...)
}

// maxReport limits a call of an agent, in bytes.
const maxReport = 64 << 20

// ServeReports passes the agents' calls on to the control API until ctx ends, and closes ln. Their reports of traffic name
// the wires that relays have dialled, and the API can price only links between relays, so the addresses are replaced.
func ServeReports(ctx context.Context, ln net.Listener, api string, wires []*Wire) error {
	proxy, addresses := proxyOf(api), hidingWires(wires)
	pass := func(w http.ResponseWriter, r *http.Request) {
		doc, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxReport))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		replaced := addresses.Replace(string(doc))
		r.Body, r.ContentLength = io.NopCloser(strings.NewReader(replaced)), int64(len(replaced))
		proxy.ServeHTTP(w, r)
	}
	return httpserve.Server{Handler: http.HandlerFunc(pass), ReadHeaderTimeout: 10 * time.Second}.Serve(ctx, ln, slog.Default())
}

func proxyOf(server string) *httputil.ReverseProxy {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server})
	proxy.ErrorLog = log.New(io.Discard, "", 0) // the client reports a server that is away
	return proxy
}

// ServePeers passes a relay's calls on to the control API until ctx ends, and closes ln. In the list of peers, the
// addresses of that relay's wires take the place of the relays that they lead to.
func ServePeers(ctx context.Context, ln net.Listener, api string, wires []*Wire) error {
	var pairs []string
	for _, w := range wires {
		pairs = append(pairs, "//"+w.Server()+"/", "//"+w.Addr()+"/")
	}
	return serveReplacing(ctx, ln, api, strings.NewReplacer(pairs...))
}

// serveReplacing is a proxy for an HTTP server that replaces addresses in its responses.
func serveReplacing(ctx context.Context, ln net.Listener, server string, addresses *strings.Replacer) error {
	proxy := proxyOf(server)
	proxy.ModifyResponse = func(res *http.Response) error {
		doc, err := io.ReadAll(io.LimitReader(res.Body, admin.MaxBody))
		err = errors.Join(err, res.Body.Close())
		res.Body, res.ContentLength = io.NopCloser(bytes.NewBufferString(addresses.Replace(string(doc)))), -1
		res.Header.Del("Content-Length")
		return err
	}
	return httpserve.Server{Handler: proxy, ReadHeaderTimeout: 10 * time.Second}.Serve(ctx, ln, slog.Default())
}
