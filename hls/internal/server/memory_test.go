package server

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// crowd publishes three broadcasts of the account a and one of b, each with about 900 kB in its window.
func (w *world) crowd() {
	for _, name := range []string{"a/1", "a/2", "a/3", "b/1"} {
		e := w.encoder().slow()
		e.frameSize = 25_000
		w.origin.Publish(name, e.b)
		e.list()
		w.work.Go(func() { e.play(30 * time.Second) })
	}
}

func TestAccountsShareLimits(t *testing.T) {
	for name, limit := range map[string]func(*Config){
		"broadcasts": func(c *Config) { c.Limits.Broadcasts = 2 },
		"memory":     func(c *Config) { c.Limits.Memory = 2_500_000 },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				s := w.server(limit)
				w.crowd()
				time.Sleep(15 * time.Second)
				for _, step := range []struct {
					name   string
					status int
				}{{"a/1", 200}, {"a/2", 200}, {"a/3", 503}, {"c/none", 404}, {"a/2", 200}, {"b/1", 200}, {"a/2", 503}, {"a/1", 200}, {"b/1", 200}} {
					w.want(s, "/"+step.name+"/index.m3u8", step.status)
					time.Sleep(time.Second)
				}
				if s.counts.evicted.Load() == 0 || s.counts.full.Load() != 2 {
					t.Errorf("%d evictions and %d refusals are counted", s.counts.evicted.Load(), s.counts.full.Load())
				}
				var report apitypes.ServiceReport
				s.describe(&report)
				if want := []apitypes.Shortage{{Resource: name, Scope: "a"}}; !slices.Equal(report.Shortages, want) {
					t.Errorf("it reports the shortages %v, want %v", report.Shortages, want)
				}
			})
		})
	}
}

// Broadcasts that were admitted with short windows cannot outgrow the memory.
func TestGrowingWindows(t *testing.T) {
	simulate(t, func(w *world) {
		s := w.server(func(c *Config) { c.Limits.Memory = 2_500_000 })
		w.crowd()
		time.Sleep(3 * time.Second)
		for _, name := range []string{"a/1", "a/2", "a/3", "b/1"} {
			w.want(s, "/"+name+"/index.m3u8", http.StatusOK)
		}
		for range 20 {
			time.Sleep(time.Second)
			if synctest.Wait(); s.host.Cache.Size() > 2_500_000 {
				t.Fatalf("%d bytes are held", s.host.Cache.Size())
			}
		}
		left := make(map[string]bool)
		for _, r := range s.all() {
			left[r.Common().Broadcast] = true
		}
		if got := fmt.Sprint(left); got != "map[a/1:true b/1:true]" {
			t.Errorf("left: %s", got)
		}
	})
}

type fakeClient struct {
	*httptest.ResponseRecorder
	interrupted bool
}

func (c *fakeClient) SetWriteDeadline(time.Time) error {
	c.interrupted = true
	return nil
}

func TestAccountsShareTransfers(t *testing.T) {
	simulate(t, func(w *world) {
		s := w.server(func(c *Config) { c.Limits.Memory = 40_000 })
		body := func() []parts.Part { return []parts.Part{{Data: make([]byte, 10_000)}} }
		var early, late, other fakeClient
		popular := body()
		ends := []func(){must(s.sending.begin(&early, "a", popular)), must(s.sending.begin(&late, "a", body())), must(s.sending.begin(&early, "a", popular))}
		if _, err := s.sending.begin(&late, "a", body()); !errors.Is(err, message.ErrBusy) {
			t.Errorf("beyond the limit: %v", err)
		}
		for _, end := range append(ends, must(s.sending.begin(&other, "b", body()))) {
			end()
		}
		if early.interrupted || !late.interrupted || other.interrupted || s.sending.memory.Used() != 0 || len(s.sending.bodies) != 0 {
			t.Errorf("interrupted: %v, %v, %v; %d bytes are left", early, late, other, s.sending.memory.Used())
		}
	})
}

func TestMemoryFitsTheBudget(t *testing.T) {
	if got := fmt.Sprint(Limits{}.memoryWithin(768<<20)>>20, Limits{}.memoryWithin(64<<30)>>20, Limits{Memory: 2 << 30}.memoryWithin(3<<30)>>20); got != "256 1024 2048" {
		t.Errorf("MiB: %s", got)
	}
}
