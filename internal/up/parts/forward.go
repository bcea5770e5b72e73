package parts

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/trunk/trunkhttp"
)

// Forward passes the requests below a path on to a part on this machine. target takes the place of the path. The part
// gets the client's address in X-Forwarded-For, whatever the client has put there. If it does not answer, the client
// gets the status 502 and the text down. If its connection is evicted meanwhile, it gets 503 and the reason.
func Forward(path string, target *url.URL, down string) http.Handler {
	proxy := withShortQueues(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { rewrite(r, path, target) },
		Transport: &http.Transport{
			DisableCompression: true, MaxIdleConnsPerHost: 1024,
			IdleConnTimeout: 30 * time.Second,                      // the parts close idle connections after a minute
			TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, // its certificate is not for a loopback address
		},
		FlushInterval: -1, // parts of Low-Latency HLS must not wait in a buffer
		ErrorHandler:  func(w http.ResponseWriter, r *http.Request, _ error) { refuse(w, r, down) },
		ErrorLog:      log.New(io.Discard, "", 0), // it would have a line for each client that leaves early
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// By default, a server of HTTP/1 closes the request's body when the response begins. If the transport still reads that
		// body, it fails and cuts off the response. HTTP/2 is always full duplex.
		_ = http.NewResponseController(w).EnableFullDuplex()
		proxy.ServeHTTP(w, r)
	})
}

// ForwardOverTrunk is like [Forward] to the root of a part whose server has [httpserve.Server.Trunks]. The part gets no
// request's body, so all its routes have to do without.
func ForwardOverTrunk(path, addr, secret, down string) http.Handler {
	target := &url.URL{Scheme: "http", Host: addr, Path: "/"}
	trunked := &trunkhttp.Proxy{Addr: addr, Secret: secret}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := *r                       // it shares the header, which is not used afterwards
		delete(out.Header, "Forwarded") // as ReverseProxy does; rewrite replaces the other headers of proxies
		delete(out.Header, "X-Forwarded-For")
		rewrite(&httputil.ProxyRequest{In: r, Out: &out}, path, target)
		if trunked.Forward(w, &out) != nil {
			refuse(w, r, down)
		}
	})
}

func rewrite(r *httputil.ProxyRequest, path string, target *url.URL) {
	to := *target
	to.Path += strings.TrimPrefix(r.In.URL.Path, path)
	to.RawPath = target.EscapedPath() + strings.TrimPrefix(r.In.URL.EscapedPath(), path)
	to.RawQuery = r.In.URL.RawQuery
	r.Out.URL = &to
	r.SetXForwarded()
	r.Out.Header.Set("X-Forwarded-Prefix", strings.TrimSuffix(path, target.Path))
}

// refuse answers a request that its part has not answered.
func refuse(w http.ResponseWriter, r *http.Request, down string) {
	w.Header().Set("Retry-After", "1")
	if cause := context.Cause(r.Context()); errors.Is(cause, httpserve.ErrEvicted) {
		w.Header().Set("Access-Control-Allow-Origin", "*") // so that a player on another site can read it
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Connection", "close")
		http.Error(w, cause.Error(), http.StatusServiceUnavailable)
		return
	}
	http.Error(w, down, http.StatusBadGateway)
}
