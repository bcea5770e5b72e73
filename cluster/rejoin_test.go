package cluster

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// A relay that gossip has dropped is dialled quietly, until it announces itself or answers without doing so.
func TestLostRelayIsVisited(t *testing.T) {
	for name, comeBack := range map[string]func(*world){
		"it has left the mesh": func(*world) {},
		"it announces itself":  func(w *world) { w.hear("https:/f.example", 0, 3) },
	} {
		t.Run(name, func(t *testing.T) {
			cfg := static(t, "https://z.example/")
			cfg.Node, cfg.Mesh = "https://a.example/", true
			run(t, cfg, func(t *testing.T, w *world) {
				w.answers(func(*fakeSession) error { return errors.New("unreachable") })
				withdraw := w.hear("https:/f.example", 0, 3)
				synctest.Wait()
				withdraw()
				w.sleepTo(100 * time.Second)
				dials, warnings := w.dials(), w.said("level=WARN")
				w.sleepTo(100*time.Second + 3*peers.Sweep)
				if got := w.dials() - dials; got != 3 {
					t.Errorf("%d dials in 3 sweeps, want 3", got)
				}
				w.expectLinks("https://z.example/")
				w.expectSaid(warnings, "level=WARN")

				dials = w.dials()
				w.answers(nil)
				comeBack(w)
				w.sleepTo(time.Hour)
				if got := w.dials() - dials; got != 1 {
					t.Errorf("%d dials since the relay answers, want 1", got)
				}
				if open, linked := w.session(1).open(), len(w.cluster.Links()) == 2; open != linked {
					t.Errorf("session open: %v, but listed as a link: %v", open, linked)
				}
			})
		})
	}
}
