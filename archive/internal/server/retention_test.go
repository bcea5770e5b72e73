package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestAbsurdLimitIsNotApplied(t *testing.T) {
	for key, absurd := range map[string]conf.Retention{
		"retention.bytes": {Bytes: 500}, "retention.account_bytes": {AccountBytes: 500}, "retention.min_free": {MinFree: config.Amount{Bytes: 1 << 60}},
		"retention.age": {Age: 30 * time.Second}, "retention.account_age": {AccountAge: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			r.cfg.Retention = absurd
			if err := r.Reload(r.cfg); err == nil || !strings.Contains(err.Error(), key) {
				t.Errorf("reload of %s: %v", key, err)
			}
			r.stop()
			r.start()
			if p := r.policy(); p.Bytes+p.Account.Bytes > 0 || p.Age+p.Account.Age > 0 || p.MinFree > r.diskSize()/10 || r.log.Count("key="+key) != 1 {
				t.Errorf("a start with %s applies %+v", key, p)
			}
		})
	}
}

func TestVanishedLimitOnlyHides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Retention.AccountAge = time.Minute })
		expect := func(accounts map[string]apitypes.Retention, listed int) {
			t.Helper()
			r.rules.Store(newRules(apitypes.RecordingRules{Accounts: accounts}))
			r.rulesChanged()
			if time.Sleep(5 * time.Minute); len(r.recordings()) != listed {
				t.Fatalf("listed %+v, want %d", r.recordings(), listed)
			}
		}
		own := map[string]apitypes.Retention{"a": {MaxAgeS: new(int64(3600))}}
		expect(own, 0)
		p := r.publish("a/cam", "a", "run1")
		p.send(3 * time.Second)
		p.end()
		expect(own, 1)
		expect(nil, 0)
		r.kill()
		if r.start(); len(r.recordings()) > 0 {
			t.Error("a restart lists what was hidden")
		}
		expect(nil, 0)
		expect(own, 1)
		r.expectWhole(r.only().Path, p)
	})
}

func TestListSaysWhatIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		p.send(3 * time.Second)
		p.end()
		time.Sleep(time.Second)
		r.stop()
		chunks, err := filepath.Glob(r.cfg.Folder + "/cam/*/data/*/*-*")
		check(t, err)
		check(t, os.Remove(chunks[0]))
		r.start()
		if time.Sleep(10 * time.Second); r.only().Unreadable != 3 {
			t.Errorf("listed %+v, want 3 unreadable groups", r.only())
		}
	})
}

// TestStartAppliesLimitsOnce: the first requests do not wait for a repetition of the start's pass of retention.
func TestStartAppliesLimitsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.stop()
		s, err := newServer(t.Context(), r.cfg, r.link, r.origin, store.Options{Log: r.log.Logger(), Sync: r.sync})
		check(t, err)
		t.Cleanup(func() { check(t, s.close()) })
		hidden := &s.store.Counters.Hidden
		hidden.Store(-1) // each pass sets it
		go s.retain(t.Context())
		synctest.Wait()
		if hidden.Load() != -1 {
			t.Error("a second pass follows at once")
		}
		synctest.Sleep(time.Second)
		if hidden.Load() == -1 {
			t.Error("no pass removes the files of what the start has deleted")
		}
	})
}
