package cluster

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// treeList returns a list in which the parent for broadcasts of relay 10 has this id. We dial it by another scheme.
func treeList(parent uint64) string {
	return fmt.Sprintf(`{"version": 2, "refresh_s": 5, "peers": ["http://hub.example:4443/"], "trees": {
		"relays": {"home": {"url": "https://home.example/", "id": 10}, "hub": {"url": "https://hub.example:4443", "id": %d}},
		"branches": [{"source": "home", "parent": "hub", "detour": 100}]}}`, parent)
}

// expectPrice checks whose price a neighbour has for a broadcast of relay 10.
func (w *world) expectPrice(neighbour uint64, want string) {
	w.t.Helper()
	synctest.Wait()
	w.origin.Advance(time.Now())
	n := w.origin.Join(time.Now(), route.Link{ID: neighbour, Trusted: true})
	n.Announce(time.Now(), "cam", nobody{}, route.Route{Hops: []uint64{7, 10, neighbour}})
	defer n.Withdraw(time.Now(), "cam")
	if got := w.origin.Explain("cam")[0].PriceFrom; got != want {
		w.t.Errorf("relay %d has the price %q, want %q", neighbour, got, want)
	}
}

// restartPeer ends the newest session. Further dials reach a relay with this hop id; 0 = they fail.
func (w *world) restartPeer(id uint64) {
	w.answers(func(s *fakeSession) error {
		if id == 0 {
			return errors.New("no route to host")
		}
		s.setup.Hop = id
		return nil
	})
	synctest.Wait()
	w.mu.Lock()
	newest := w.sessions[len(w.sessions)-1]
	w.mu.Unlock()
	if newest.open() {
		newest.end <- io.EOF
	}
	time.Sleep(tick)
}

func TestTreesAreFollowed(t *testing.T) {
	listed(t, Config{}, treeList(20), func(_ *testing.T, w *world, api *fakeAPI) {
		w.expectPrice(20, "tree")
		w.expectPrice(21, "detour")
		api.serve(treeList(21))
		time.Sleep(5 * time.Second)
		w.expectPrice(21, "tree")
		api.serve(`[]`)
		time.Sleep(5 * time.Second)
		w.expectPrice(21, "default")
	})
}

func TestTreesOutliveRestartsOfPeers(t *testing.T) {
	listed(t, Config{}, treeList(20), func(_ *testing.T, w *world, api *fakeAPI) {
		api.answer(0, "")
		w.restartPeer(21)
		w.expectPrice(21, "tree")
		w.expectPrice(20, "detour")
		w.restartPeer(0)
		w.expectPrice(21, "tree")

		api.serve(treeList(21))
		time.Sleep(tick)
		api.serve(treeList(22)) // it has restarted again, and only the API can reach it
		time.Sleep(tick)
		w.expectPrice(22, "tree")
		w.restartPeer(23)
		w.expectPrice(23, "tree")
	})
}

func TestTreesOutliveARestart(t *testing.T) {
	cfg := Config{ConnectAPICache: filepath.Join(t.TempDir(), "peers.json")}
	for _, body := range []string{treeList(20), "out of order"} {
		listed(t, cfg, body, func(_ *testing.T, w *world, _ *fakeAPI) { w.expectPrice(20, "tree") })
	}
}

func TestProtectedBroadcastsIgnoreTrees(t *testing.T) {
	listed(t, Config{}, treeList(20), func(t *testing.T, w *world, _ *fakeAPI) {
		w.origin.Join(time.Now(), route.Link{ID: 20, Trusted: true}).Announce(time.Now(), "cam", nobody{}, route.Route{Hops: []uint64{7, 10, 20}})
		for _, step := range []struct{ protected, want string }{{"other", "tree"}, {"cam", "default"}, {"other", "tree"}} {
			w.origin.Protect(func(path string) bool { return path == step.protected })
			if at, _ := w.origin.Due(); at.IsZero() || at.After(time.Now()) {
				t.Errorf("the origin is due at %v, want now", at)
			}
			w.origin.Advance(time.Now())
			if got := w.origin.Explain("cam")[0].PriceFrom; got != step.want {
				t.Errorf("with %q protected the price is %q, want %q", step.protected, got, step.want)
			}
		}
	})
}

func TestBadTreesChangeNothing(t *testing.T) {
	for fields, want := range map[string]string{
		`"trees": []`: "trees: want an object",
		`"trees": {"branches": [{"detour": -1}]}`:   "trees: want an object",
		`"trees": {"branches": [{"source": "x"}]}`:  "which is not in relays",
		`"refresh_s": "5"`:                          "refresh_s: want a number",
		`"x": "` + strings.Repeat("x", 4<<20) + `"`: "longer than allowed",
	} {
		listed(t, Config{}, treeList(20), func(_ *testing.T, w *world, api *fakeAPI) {
			api.serve(`{"version": 2, "peers": [], ` + fields + `}`)
			time.Sleep(tick)
			w.expectSaid(1, "keeping current peers", want)
			w.expectLinks("http://hub.example:4443/")
			w.expectPrice(20, "tree")
		})
	}
}

func TestLongList(t *testing.T) {
	listed(t, Config{}, strings.Repeat(" ", 3<<20)+treeList(20), func(_ *testing.T, w *world, _ *fakeAPI) { w.expectPrice(20, "tree") })
}

func TestRefresh(t *testing.T) {
	for refresh, want := range map[string]int{"5": 12, "0.001": 60, "-1": 60, "1e300": 2, "0": 2, "null": 2} {
		listed(t, Config{}, `{"version": 2, "peers": [], "refresh_s": `+refresh+`}`, func(t *testing.T, _ *world, api *fakeAPI) {
			time.Sleep(time.Minute)
			if got := api.requests() - 1; got != want {
				t.Errorf("refresh_s %s: %d requests in a minute, want %d", refresh, got, want)
			}
		})
	}
}

func TestRefreshSlowsDownWithoutAServer(t *testing.T) {
	const doc = `{"version": 2, "peers": [], "refresh_s": 1}`
	listed(t, Config{}, doc, func(t *testing.T, w *world, api *fakeAPI) {
		api.answer(0, "")
		time.Sleep(5 * time.Minute)
		if got := api.requests(); got > 20 {
			t.Errorf("%d requests in five minutes, want at most 20", got)
		}
		w.expectSaid(1, "fetch failed")
		api.serve(doc)
		time.Sleep(tick)
		before := api.requests()
		time.Sleep(10 * time.Second)
		if got := api.requests() - before; got != 10 {
			t.Errorf("%d requests in ten seconds after the outage, want 10", got)
		}
	})
}
