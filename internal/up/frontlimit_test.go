package up

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/up/parts"
)

// A request that the server behind the front holds back counts for its account at once, and is told why it is evicted.
func TestFrontExplainsAnEviction(t *testing.T) {
	t.Run("connections", func(t *testing.T) {
		explainsAnEviction(t, func(part string) http.Handler {
			return parts.Forward("/", &url.URL{Scheme: "http", Host: part, Path: "/"}, "down")
		})
	})
	t.Run("trunk", func(t *testing.T) {
		explainsAnEviction(t, func(part string) http.Handler { return parts.ForwardOverTrunk("/", part, testSecret, "down") })
	})
}

func explainsAnEviction(t *testing.T, forward func(part string) http.Handler) {
	held := make(chan context.Context, 1)
	part, _ := serveUntilStop(t, trunkedPart(t, func(_ http.ResponseWriter, r *http.Request) {
		httpserve.Claim(r, r.URL.Path[1:])
		if r.URL.RawQuery == "wait" {
			held <- r.Context()
			<-r.Context().Done()
		}
	}))
	limit := newFrontLimit(3, slog.New(slog.DiscardHandler))
	proxy := forward(part)
	claimed := make(chan struct{}, 10)
	front, _ := serveUntilStop(t, httpserve.Port{Clients: limit.clients, Server: httpserve.Server{
		Handler: httpserve.Front(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { proxy.ServeHTTP(interimSignal{w, claimed}, r) })),
	}})
	ask := func(path string) *bufio.Reader {
		conn, err := net.Dial("tcp", front)
		check(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		check(t, conn.SetDeadline(time.Now().Add(time.Minute)))
		_, err = fmt.Fprintf(conn, "GET /%s HTTP/1.1\r\nHost: x\r\n\r\n", path)
		check(t, err)
		<-claimed
		return bufio.NewReader(conn)
	}
	expect := func(from *bufio.Reader, status int, text string) {
		t.Helper()
		res, err := http.ReadResponse(from, nil)
		check(t, err)
		defer func() { _ = res.Body.Close() }()
		body, _ := io.ReadAll(res.Body)
		if res.StatusCode != status || strings.TrimSpace(string(body)) != text || res.Header.Get("Moqmesh-Account") != "" {
			t.Errorf("got %s %q with %v, want %d %q", res.Status, body, res.Header, status, text)
		}
	}
	ask("calm/cam?wait")
	calm := <-held
	first := ask("noisy/cam?wait")
	<-held
	expect(ask("noisy/cam"), http.StatusOK, "")
	expect(ask("noisy/cam"), http.StatusOK, "")
	expect(first, http.StatusServiceUnavailable, httpserve.ErrEvicted.Error())
	want := []apitypes.Shortage{{Resource: "connections", Scope: "noisy"}}
	if got := limit.shortages.Recent(time.Now()); calm.Err() != nil || !slices.Equal(got, want) {
		t.Errorf("the calm request has ended with %v; shortages %v, want %v", calm.Err(), got, want)
	}
}

// interimSignal signals once the front has taken an interim response.
type interimSignal struct {
	http.ResponseWriter
	taken chan<- struct{}
}

func (w interimSignal) WriteHeader(status int) {
	w.ResponseWriter.WriteHeader(status)
	if status == http.StatusProcessing {
		w.taken <- struct{}{}
	}
}
