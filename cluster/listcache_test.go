package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// TestListOutlivesARestart: a relay that starts without the server of its list has the links and the protected
// broadcasts of the last valid one, until the server answers.
func TestListOutlivesARestart(t *testing.T) {
	var protected atomic.Pointer[[]string]
	cfg := Config{ConnectAPICache: filepath.Join(t.TempDir(), "peers.json"), Protect: func(paths []string) { protected.Store(&paths) }}
	const doc = `{"version": 2, "peers": [{"url": "a.example", "upstream": true}, "b.example"], "protected": ["tn_a/cam"]}`
	listed(t, cfg, doc, func(t *testing.T, w *world, api *fakeAPI) {
		if api.requests() != 1 || api.asked[0].Header.Get(peers.VersionHeader) != peers.Version {
			t.Error("the relay does not ask for the document")
		}
		api.serve(`["ftp://c"]`)
		time.Sleep(tick)
		w.expectLinks("https://a.example/", "https://b.example/")
	})
	if info, err := os.Stat(cfg.ConnectAPICache); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file may hold tokens: %v, %v", info, err)
	}
	protected.Store(nil)
	listed(t, cfg, "out of order", func(t *testing.T, w *world, api *fakeAPI) {
		w.expectLinks("https://a.example/", "https://b.example/")
		if got := *protected.Load(); !slices.Equal(got, []string{"tn_a/cam"}) || !w.cluster.Listed("https://a.example/") {
			t.Errorf("protects %q, or does not know its list", got)
		}
		api.serve(`[]`)
		time.Sleep(tick)
		w.expectLinks()
		if got := *protected.Load(); len(got) > 0 {
			t.Errorf("still protects %q", got)
		}
	})
}

func TestListCacheFails(t *testing.T) {
	listed(t, Config{ConnectAPICache: t.TempDir()}, `["a.example"]`, func(_ *testing.T, w *world, _ *fakeAPI) {
		w.expectLinks("https://a.example/")
		w.expectSaid(1, "failed to read cluster.connect_api_cache")
		w.expectSaid(1, "failed to write cluster.connect_api_cache")
	})
}
