package meter

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// measuringRelay has a series each second, and one more for an agent that stops. Its clock is an hour ahead.
type measuringRelay struct {
	fakeRelay
	ended bool
}

func (r *measuringRelay) Evidence(ctx context.Context, req evidence.BatchRequest) (b evidence.Batch) {
	b.Number = req.Received + 1
	switch {
	case req.Last && !r.ended:
		r.ended = true
		b.Series = []evidence.Series{{ID: "last", Ended: true}}
	case !req.Last && timing.Sleep(ctx, time.Second) == nil:
		b.Series = []evidence.Series{{ID: fmt.Sprint(b.Number)}}
	}
	b.At = time.Now().Add(time.Hour).UnixMilli()
	return b
}

// evidenceFleet is a relay, and APIs that share what they get.
type evidenceFleet struct {
	t     *testing.T
	relay admin.Relay

	mu     sync.Mutex
	status map[string]int // with which each API answers; 0 = it is down
	ids    []string
	asked  int // requests for evidence at the relay
}

func (f *evidenceFleet) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	f.mu.Lock()
	status := f.status[req.URL.Host]
	if req.URL.Path == "/v1/evidence" {
		f.asked++
	}
	f.mu.Unlock()
	switch {
	case req.URL.Host == "relay":
		admin.Handler(f.relay, func() string { return testKey }).ServeHTTP(w, req)
	case status == 0 || req.URL.RequestURI() != "/v1/fleet/evidence?node=edge1":
		return nil, syscall.ECONNREFUSED
	case status == http.StatusNoContent:
		f.store(req)
		fallthrough
	default:
		w.WriteHeader(status)
	}
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func (f *evidenceFleet) store(req *http.Request) {
	var report evidence.Report
	if err := json.NewDecoder(req.Body).Decode(&report); err != nil || report.At != time.Now().Add(time.Hour).UnixMilli() {
		f.t.Errorf("a report with the time %d, want that of the relay now: %v", report.At, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range report.Series {
		f.ids = append(f.ids, s.ID)
	}
}

func (f *evidenceFleet) answer(a, b int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status = map[string]int{"a": a, "b": b}
}

// carry runs an agent's carrier for as long as meanwhile does.
func (f *evidenceFleet) carry(meanwhile func()) *Meter {
	m, err := New(f.t.Context(), newFolder(f.t).config("a", "b"), Options{Transport: f})
	if err != nil {
		f.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = m.evidence.run(ctx) })
	meanwhile()
	stop()
	running.Wait()
	return m
}

func TestEvidenceReachesOneAPIOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &evidenceFleet{t: t, relay: new(measuringRelay)}
		m := f.carry(func() {
			for _, status := range [][2]int{{204, 204}, {0, 204}, {503, 0}, {404, 0}, {204, 404}, {0, 0}} {
				f.answer(status[0], status[1])
				time.Sleep(20*time.Second + time.Millisecond)
			}
			f.answer(204, 204)
		})
		var want []string
		for i := range 120 {
			want = append(want, fmt.Sprint(i+1))
		}
		if want = append(want, "last"); !slices.Equal(f.ids, want) || m.evidence.queue.dropped.Load() > 0 {
			t.Errorf("uploaded %v", f.ids)
		}
	})
}

func TestOlderReleasesAreNoFailure(t *testing.T) {
	for name, relay := range map[string]admin.Relay{"API": new(measuringRelay), "relay": new(fakeRelay)} {
		synctest.Test(t, func(t *testing.T) {
			f := &evidenceFleet{t: t, relay: relay}
			m := f.carry(func() {
				time.Sleep(10 * time.Second) // the APIs are down at first
				f.answer(404, 404)
				time.Sleep(50 * time.Second)
			})
			if failing, _ := m.failures.Count(""); failing > 0 || m.evidence.queue.bytes > 0 || name == "relay" && f.asked > 4 {
				t.Errorf("an older %s: %d tasks fail, %d bytes wait, %d requests", name, failing, m.evidence.queue.bytes, f.asked)
			}
		})
	}
}

func TestFullEvidenceQueueKeepsStreams(t *testing.T) {
	var q evidenceQueue
	all := []evidence.Series{{ID: "stream", Observer: evidence.Relay}}
	for i := range 5000 {
		all = append(all, evidence.Series{ID: fmt.Sprint(i), Observer: evidence.Session, Subject: strings.Repeat("x", 1000)})
	}
	if err := q.add(all); err != nil {
		t.Fatal(err)
	}
	q.putBack(q.take())
	if kept := q.waiting.len(); q.bytes > maxQueuedEvidence || len(q.waiting.streams) != 1 || int(q.dropped.Load()) != len(all)-kept {
		t.Errorf("%d series in %d bytes are kept, and %d were counted as dropped", kept, q.bytes, q.dropped.Load())
	}
}
