package meter

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// report is the body of an upload.
type report struct {
	Node    string              `json:"node"`
	Records []sessionlog.Record `json:"records"`
}

// The agent sends what is new in the list of open sessions, and all of it again after a failure.
func TestOpenSessionsAreUploaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			mu     sync.Mutex
			status = http.StatusNotFound // an older API
			got    []usagewire.OpenSession
		)
		api := &fakeAPI{}
		api.fault = func(w http.ResponseWriter, req *http.Request) {
			if req.URL.Path != "/v1/usage/running" {
				api.take(w, req)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			var in struct{ Records []usagewire.OpenSession }
			if err := json.NewDecoder(req.Body).Decode(&in); err != nil {
				t.Error(err)
			}
			if w.WriteHeader(status); status == http.StatusOK {
				got = append(got, in.Records...)
			}
		}
		f := newFolder(t)
		cfg := f.config("api")
		cfg.Log = f.path("sessions.jsonl")
		defer start(t, &host{relay: &fakeRelay{}, apis: map[string]*fakeAPI{"api": api}}, cfg)()
		list := func(records ...sessionlog.Record) (uploaded []usagewire.OpenSession) {
			var lines strings.Builder
			for _, r := range records {
				if err := json.NewEncoder(&lines).Encode(r); err != nil {
					t.Fatal(err)
				}
			}
			if err := fsutil.WriteFile(sessionlog.OpenFile(cfg.Log), []byte(lines.String()), sharedFile); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
			mu.Lock()
			defer mu.Unlock()
			uploaded, got, status = got, nil, http.StatusOK
			return uploaded
		}
		hour := time.Now().UTC()
		link := sessionlog.Record{ID: "l-1", At: hour, Kind: sessionlog.Link}
		viewer := sessionlog.Record{ID: "r-1", At: hour.Add(time.Second), Metered: &sessionlog.Metered{Hours: []sessionlog.Reading{{At: hour}}}}
		list(link, viewer)
		time.Sleep(time.Minute) // the API has been upgraded
		if first := list(link, viewer); len(first) != 2 || len(first[1].Hours) != 1 {
			t.Fatalf("uploaded %+v, want both records once", first)
		}
		viewer.At = hour.Add(5 * time.Second)
		if next := list(link, viewer); len(next) != 1 || next[0].ID != "r-1" || len(next[0].Hours) != 0 {
			t.Fatalf("uploaded %+v, want the viewer's new totals alone", next)
		}
	})
}

func TestManyOpenSessionsPassAProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got atomic.Int64
		api := &fakeAPI{fault: func(w http.ResponseWriter, req *http.Request) {
			var in struct{ Records []usagewire.OpenSession }
			if req.ContentLength > 1<<20 {
				w.WriteHeader(http.StatusRequestEntityTooLarge)
			} else if json.NewDecoder(req.Body).Decode(&in) == nil {
				got.Add(int64(len(in.Records)))
			}
		}}
		f := newFolder(t)
		cfg := f.config("api")
		cfg.Node, cfg.RelayID, cfg.Log = "", "edge", f.path("sessions.jsonl")
		f.write(sessionlog.OpenFile("sessions.jsonl"), strings.Repeat(`{"id":"r-1","at":"2026-12-01T00:00:00Z"}`+"\n", 20_000))
		defer start(t, &host{apis: map[string]*fakeAPI{"api": api}}, cfg)()
		if time.Sleep(time.Minute); got.Load() != 20_000 {
			t.Errorf("%d of 20,000 records arrived", got.Load())
		}
	})
}
