package demo

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

// wireTo runs a wire to a socket of the test.
func wireTo(t *testing.T) (*Wire, net.PacketConn) {
	t.Helper()
	target, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &Wire{From: "edge", To: "origin"}
	if err := w.Open(target.LocalAddr().String()); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		if err := w.Run(t.Context()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() { running.Wait(); _ = target.Close() })
	return w, target
}

// Each dial gets its own answers, also after more of them than a wire keeps.
func TestWireCarriesBothWays(t *testing.T) {
	w, target := wireTo(t)
	for i := range maxFlows + 2 {
		c, err := net.Dial("udp", w.Addr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		want, packet := fmt.Sprint(i), make([]byte, 10)
		if _, err := io.WriteString(c, want); err != nil {
			t.Fatal(err)
		}
		n, from, err := target.ReadFrom(packet)
		if err == nil {
			_, err = target.WriteTo(packet[:n], from)
		}
		if err == nil {
			n, err = c.Read(packet)
		}
		if err != nil || string(packet[:n]) != want {
			t.Fatalf("dial %d gets %q, %v", i, packet[:n], err)
		}
	}
}

// The page cuts a link and mends it; another site's page cannot.
func TestPageCuts(t *testing.T) {
	w := &Wire{From: "edge", To: "origin"}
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
		if h.ServeHTTP(res, req); res.Code != tc.status || w.IsCut() != tc.cut {
			t.Errorf("%+v: status %d, cut %v", tc, res.Code, w.IsCut())
		}
	}
}

func TestAgentSeesRelaysForWires(t *testing.T) {
	w, target := wireTo(t)
	port := httptest.NewServer(http.HandlerFunc(func(res http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(res, `{"url":"moqt://`+w.Addr()+`/"}`)
	}))
	defer port.Close()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- ServeAdmin(ctx, ln, port.Listener.Addr().String(), []*Wire{w}) }()
	res, err := port.Client().Get("http://" + ln.Addr().String() + "/v1/state")
	if err != nil {
		t.Fatal(err)
	}
	doc, err := io.ReadAll(res.Body)
	if _ = res.Body.Close(); err != nil || !strings.Contains(string(doc), target.LocalAddr().String()) {
		t.Errorf("the agent reads %s, %v", doc, err)
	}
	stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
}
