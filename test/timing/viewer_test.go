//go:build timing

package timing

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// TestViewerLeavesKilledRelay kills the relay that a page watches. It plays from the next one within 1.5 s.
func TestViewerLeavesKilledRelay(t *testing.T) {
	b := testbrowser.Shared(t)
	s := testfleet.StartStage(t, b, 10*time.Minute)
	p := s.Watch(t)
	p.Says(t, "Live from east-edge (east)")
	testproc.Eventually(t, "timings of both relays", func() error {
		_, timings := s.API.Report()
		if len(timings) != 2 {
			return testproc.ErrNotYet
		}
		near, far := timings[0], timings[1]
		if near.ID != "east-edge" || far.ID != "west-edge" || near.FirstFrame < near.RTT || far.RTT < near.RTT {
			t.Fatalf("the page reports %+v", timings)
		}
		return nil
	})
	p.Evaluate(t, "window.drawn = [performance.now()]", nil)
	s.Edges[0].Process.Signal(syscall.SIGKILL)
	p.Says(t, "Live from west-edge (west)")
	p.Become(t, `document.getElementById("moved").textContent.includes("moved from east-edge")`)
	gap := gap(t, p)
	t.Logf("no frame for %.0f ms", gap)
	if gap > 1500 {
		t.Error("want 1500 at most")
	}
	p.Screenshot(t, "viewer-moved")
}

// hiccup is the longest time without a new frame, in milliseconds, while a page changes its session.
const hiccup = 1000

// TestTokenRenewal watches for longer than a token lives, at relays that take nobody new.
func TestTokenRenewal(t *testing.T) {
	b := testbrowser.Shared(t)
	s := testfleet.StartStage(t, b, 8*time.Second)
	p := s.Watch(t)
	p.Says(t, "Live from east-edge (east)")
	for _, e := range s.Edges {
		e.Cordon(t, true)
	}
	testproc.Eventually(t, "two renewals", func() error {
		if refreshed, _ := s.API.Report(); refreshed < 3 {
			return testproc.ErrNotYet
		}
		return nil
	})
	p.Says(t, "Live from east-edge (east)")
	var moved string
	p.Evaluate(t, `document.getElementById("moved").textContent`, &moved)
	if gap := gap(t, p); moved != "" || gap > hiccup {
		t.Errorf("no picture for %.0f ms, moved: %q", gap, moved)
	}
}

// TestViewerLeavesDrainingRelay watches at a relay that is stopped for an upgrade: it leaves before the relay's
// patience ends, and misses nothing.
func TestViewerLeavesDrainingRelay(t *testing.T) {
	b := testbrowser.Shared(t)
	s := testfleet.StartStage(t, b, 10*time.Minute)
	p := s.Watch(t)
	p.Says(t, "Live from east-edge (east)")
	s.Edges[0].Process.Signal(syscall.SIGTERM)
	p.Says(t, "Live from west-edge (west)")
	leavesEarly(t, s.Edges[0])
	if gap := gap(t, p); gap > hiccup {
		t.Errorf("no picture for %.0f ms", gap)
	}
}

// leavesEarly waits for a draining relay to end before its drain_timeout of 10 s, which it does once its viewers have left.
func leavesEarly(t *testing.T, e *testfleet.Edge) {
	t.Helper()
	if err := e.Process.Wait(9 * time.Second); err != nil {
		t.Fatal(err)
	}
}

// gap is the longest time without a new picture, in milliseconds, from the first in window.drawn to now.
func gap(t *testing.T, p testbrowser.Page) (longest float64) {
	t.Helper()
	p.Evaluate(t, `Math.max(...[...window.drawn, performance.now()].map((at, i, all) => i === 0 ? 0 : at - all[i - 1]))`, &longest)
	return longest
}

// TestPlayerMoves: the nearest relay is stopped for an upgrade, and the picture goes on.
func TestPlayerMoves(t *testing.T) {
	b := testbrowser.Shared(t)
	s := testfleet.StartStage(t, b, 10*time.Minute)
	s.API.Plays = "film"
	testmedia.Publish(t, s.Origin, testfleet.Scope+"/film", testmedia.ClockSource(t))
	s.Origin.AwaitAnnounced(t, testfleet.Scope+"/film")
	p := b.Open(t, "film", map[string]string{"api": s.API.URL, "stream": "st_demo", "clock": "1"})
	from, to := s.API.Relays[0].URL, s.API.Relays[1].URL
	p.Wait(t, fmt.Sprintf("window.film && window.film().frames > 60 && window.film().relay === %q", from), nil)
	testtiming.ReadClock(t, p)
	s.Edges[0].Process.Signal(syscall.SIGTERM)
	p.Wait(t, fmt.Sprintf("window.film().relay === %q", to), nil)
	leavesEarly(t, s.Edges[0])
	var moved testmedia.PlayerState
	p.Evaluate(t, "window.film()", &moved)
	p.Wait(t, fmt.Sprintf("window.film().frames > %d", moved.Frames+10), nil) // else a gap would have no end
	frozen := testtiming.ReadClock(t, p).Frozen()
	t.Logf("frozen for %.0f ms", frozen)
	if frozen > 1000 {
		t.Errorf("the picture stood still for %.0f ms, want 1000 at most", frozen)
	}
}
