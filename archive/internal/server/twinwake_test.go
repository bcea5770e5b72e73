package server

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// keepRuns demands the same runs for a while. The control API announces each end of a run, also of one that is continued.
func (m *machine) keepRuns(d time.Duration, want ...string) {
	m.t.Helper()
	for range d / moment {
		time.Sleep(moment)
		m.expectRuns(want...)
	}
}

// A machine that wakes from a pause announces what it had before, until it notices that those sessions are dead.
func TestTwinThatWakesUpEndsNoRunTwice(t *testing.T) {
	for name, stale := range map[string]struct{ claim, publisher bool }{
		"claim": {claim: true}, "publisher": {publisher: true}, "both": {claim: true, publisher: true},
	} {
		t.Run(name, func(t *testing.T) {
			twinTest(t, func(w *twins) {
				a := w.air("cam", "a", w.one, w.two)
				time.Sleep(25*time.Second + moment)
				claims := w.one.claims()
				w.lose(w.one)
				a.stop()
				b := w.air("cam", "b", w.two)
				a.withdraw()
				time.Sleep(20 * time.Second)
				want := []string{"a@1", "b@2 live"}
				w.two.expectRuns(want...)

				if stale.claim {
					for _, path := range claims {
						time.AfterFunc(idleTimeout, w.two.origin.Publish(path, moq.NewBroadcast(w.two.origin.Cache(), nil)).Withdraw)
					}
					w.two.keepRuns(moment, want...)
				}
				if stale.publisher {
					a.at[w.two] = w.two.origin.Publish("cam", a.broadcast)
					b.withdraw()
					w.two.keepRuns(2*time.Second, want...)
					b.at[w.two] = w.two.origin.Publish("cam", b.broadcast)
					a.at[w.two].Withdraw()
				}
				w.two.keepRuns(30*time.Second, want...)
				b.finish()
				w.two.expectAired(fmt.Sprint("a 0-20, b 0-", b.next/framesInGroup), a, b)
			})
		})
	}
}
