package httpserve

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/forwarded"
)

func TestOnlyTrustedProxiesNameClients(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	store, err := certs.New(certs.Config{Generate: []string{"localhost"}})
	if err == nil {
		err = store.Load(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	for trusted, want := range map[string]string{"127.0.0.1/32": "HTTP/1.1 192.0.2.7", "10.0.0.0/8": "HTTP/2.0 127.0.0.1"} {
		g, err := Listen(t.Context(), log, Port{Kind: "web", Addr: "127.0.0.1:0", Server: Server{
			TLS: store, Proxies: forwarded.Proxies{netip.MustParsePrefix(trusted)}, HTTP1ForProxies: true,
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.WriteString(w, r.Proto+" "+forwarded.Peer(r.RemoteAddr).String())
			}),
		}})
		if err != nil {
			t.Fatal(err)
		}
		var serving sync.WaitGroup
		t.Cleanup(serving.Wait)
		serving.Go(func() { _ = g.Run(t.Context()) })
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+g.Addrs()["web"], nil)
		req.Header.Set("X-Forwarded-For", "203.0.113.1, 192.0.2.7") // the client has forged the first
		transport := &http.Transport{ForceAttemptHTTP2: true, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
		res, err := transport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := io.ReadAll(res.Body)
		if _ = res.Body.Close(); string(got) != want {
			t.Errorf("trusting %s, the handler sees %q, want %q", trusted, got, want)
		}
	}
}

// Otherwise the next client's request, perhaps without any token, would count against the account of the last one.
func TestConnectionOfAProxyBelongsToNoAccount(t *testing.T) {
	conn, _ := net.Pipe()
	c := NewClients(8, new(atomic.Uint64), slog.New(slog.DiscardHandler)).admit(conn)
	defer func() { _ = c.Close() }()
	during := ""
	handler := resolveClients(forwarded.Proxies{netip.MustParsePrefix("192.0.2.0/24")}, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		Claim(r, "tn_a/cam")
		during = c.account
	}))
	r := httptest.NewRequestWithContext(withClient(context.Background(), c), http.MethodGet, "/", nil)
	r.Header.Set("X-Forwarded-For", "203.0.113.1")
	if handler.ServeHTTP(httptest.NewRecorder(), r); during != "tn_a" || c.account != "" {
		t.Errorf("the connection belongs to %q during the request and to %q after it", during, c.account)
	}
}
