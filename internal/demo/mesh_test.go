package demo

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
)

const originAddr = "127.0.0.1:4443"

// newWire returns a wire to originAddr that forwards nothing.
func newWire(t *testing.T) *Wire {
	t.Helper()
	p, err := udpproxy.Listen(udpproxy.Config{Server: originAddr})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return &Wire{Proxy: p, From: "edge", To: "origin"}
}

// The page cuts a link and mends it; another site's page cannot.
func TestPageCuts(t *testing.T) {
	w := newWire(t)
	h, err := Page{Mesh: &Mesh{Wires: []*Wire{w}, CutFor: time.Hour}}.Handler()
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		site, link string
		status     int
		cut        bool
	}{
		{"cross-site", "edge/origin", http.StatusForbidden, false},
		{"same-origin", "edge/other", http.StatusNotFound, false},
		{"same-origin", "edge/origin", http.StatusNoContent, true},
		{"same-origin", "edge/origin", http.StatusNoContent, false},
	} {
		req, res := httptest.NewRequest("POST", "/cut/"+tc.link, nil), httptest.NewRecorder()
		req.Header.Set("Sec-Fetch-Site", tc.site)
		if h.ServeHTTP(res, req); res.Code != tc.status || w.Down.IsCut() != tc.cut {
			t.Errorf("%+v: status %d, cut %v", tc, res.Code, w.Down.IsCut())
		}
	}
}

func TestAgentSeesRelaysForWires(t *testing.T) {
	w := newWire(t)
	expectReplaced(t, ServeAdmin, w, w.Addr(), originAddr)
}

func TestRelayDialsWiresForPeers(t *testing.T) {
	w := newWire(t)
	expectReplaced(t, ServePeers, w, originAddr, w.Addr())
}

type proxyFunc func(context.Context, net.Listener, string, []*Wire) error

// expectReplaced checks that a proxy turns an address in a response into another.
func expectReplaced(t *testing.T, serve proxyFunc, w *Wire, from, to string) {
	port := httptest.NewServer(http.HandlerFunc(func(res http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(res, `{"url":"moqt://`+from+`/"}`)
	}))
	defer port.Close()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- serve(ctx, ln, port.Listener.Addr().String(), []*Wire{w}) }()
	res, err := port.Client().Get("http://" + ln.Addr().String() + "/v1/state")
	if err != nil {
		t.Fatal(err)
	}
	doc, err := io.ReadAll(res.Body)
	if _ = res.Body.Close(); err != nil || !strings.Contains(string(doc), to) {
		t.Errorf("the client reads %s, %v", doc, err)
	}
	stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
}
