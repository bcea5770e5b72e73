package probe

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/control/selection"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeFleet asks once, and collects what is found.
type fakeFleet struct {
	mu      sync.Mutex
	due     []selection.Check
	results chan result
}

type result struct {
	edge string
	ok   bool
}

func (f *fakeFleet) Checks(time.Time) []selection.Check {
	f.mu.Lock()
	defer f.mu.Unlock()
	due := f.due
	f.due = nil
	return due
}

func (f *fakeFleet) Checked(edge string, ok bool) { f.results <- result{edge, ok} }

// Silence for 3 s is a failure, and so is every answer that is no success.
func TestChecks(t *testing.T) {
	hung := make(chan struct{})
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/well/health":
		case "/moved/health":
			http.Redirect(w, r, "/well/health", http.StatusFound)
		case "/hangs/health":
			<-hung // a handler that returns when the client gives up answers 200, which may still arrive
		default:
			http.Error(w, "no", http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	defer close(hung)
	stranger := httptest.NewUnstartedServer(nil)
	stranger.Close()

	want := map[string]bool{"well": true, "moved": false, "hangs": false, "broken": false, "closed": false}
	f := &fakeFleet{results: make(chan result, len(want))}
	for edge := range want {
		url := server.URL + "/" + edge + "/"
		if edge == "closed" {
			url = "https://" + stranger.Listener.Addr().String() + "/"
		}
		f.due = append(f.due, selection.Check{ID: edge, URL: url})
	}
	p := &Prober{Fleet: f, CertSHA256: [][sha256.Size]byte{sha256.Sum256(server.Certificate().Raw)}}
	ctx, stop := context.WithCancelCause(t.Context())
	done := errors.New("done")
	var wait sync.WaitGroup
	wait.Go(func() {
		if err := p.Run(ctx); !errors.Is(err, done) {
			t.Errorf("Run = %v", err)
		}
	})
	defer wait.Wait()
	defer stop(done)
	for range want {
		if r := <-f.results; r.ok != want[r.edge] {
			t.Errorf("%s: ok=%v", r.edge, r.ok)
		}
	}
}

// A certificate that nobody vouches for is a failure like any other.
func TestCertificates(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	for _, p := range []Prober{{}, {CertSHA256: make([][sha256.Size]byte, 1)}} {
		client := p.client()
		if err := check(t.Context(), client, server.URL+"/health"); err == nil {
			t.Error("an unknown certificate was taken")
		}
		client.CloseIdleConnections()
	}
}
