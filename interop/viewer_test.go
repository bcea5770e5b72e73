package interop

import (
	"syscall"
	"testing"
	"time"
)

// TestChooserWithMoqNet plays with another library over the chooser's transports. The relay takes no
// session without a token, so that it has to get there.
func TestChooserWithMoqNet(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	s := setStage(t, b, 10*time.Minute)
	for _, transport := range []string{"webtransport", "websocket"} {
		p := b.open(t, "chooser", map[string]string{
			"api": s.api.url, "stream": "st_demo", "transport": transport, "ws": s.edges[0].url("ws") + scope,
		})
		p.wait(t, "window.frames > 25", nil)
		var got transferResult
		p.evaluate(t, "window.result", &got)
		if want := (transferResult{Version: "moq-lite-05", Transport: transport}); got != want {
			t.Errorf("plays over %+v, want %+v", got, want)
		}
	}
}

// TestViewerLeavesKilledRelay kills the relay that a page watches. It plays from the next one within 3 s, as docs/fleet.md says.
func TestViewerLeavesKilledRelay(t *testing.T) {
	b := startBrowser(t)
	s := setStage(t, b, 10*time.Minute)
	p := s.watch(t)
	p.says(t, "Live from east-edge (east)")
	eventually(t, "timings of both relays", func() error {
		_, timings := s.api.report()
		if len(timings) != 2 {
			return errNotYet
		}
		near, far := timings[0], timings[1]
		if near.ID != "east-edge" || far.ID != "west-edge" || near.FirstFrame < near.RTT || far.RTT < near.RTT {
			t.Fatalf("the page reports %+v", timings)
		}
		return nil
	})
	p.evaluate(t, "window.drawn = [performance.now()]", nil)
	s.edges[0].process.signal(syscall.SIGKILL)
	p.says(t, "Live from west-edge (west)")
	p.become(t, `document.getElementById("moved").textContent.includes("moved from east-edge")`)
	gap := p.gap(t)
	if t.Logf("no picture for %.0f ms", gap); gap > 3000 {
		t.Error("want 3000 at most")
	}
	p.screenshot(t, "viewer-moved")
}

// hiccup is the longest time without a new frame, in milliseconds, while a page changes its session.
const hiccup = 1000

// TestTokenRenewal watches for longer than a token lives, at relays that take nobody new.
func TestTokenRenewal(t *testing.T) {
	b := startBrowser(t)
	s := setStage(t, b, 8*time.Second)
	p := s.watch(t)
	p.says(t, "Live from east-edge (east)")
	for _, e := range s.edges {
		e.cordon(t, true)
	}
	eventually(t, "two renewals", func() error {
		if refreshed, _ := s.api.report(); refreshed < 3 {
			return errNotYet
		}
		return nil
	})
	p.says(t, "Live from east-edge (east)")
	var moved string
	p.evaluate(t, `document.getElementById("moved").textContent`, &moved)
	if gap := p.gap(t); moved != "" || gap > hiccup {
		t.Errorf("no picture for %.0f ms, moved: %q", gap, moved)
	}
}

// TestViewerLeavesDrainingRelay watches at a relay that is stopped for an upgrade: it leaves before the relay's
// patience ends, and misses nothing.
func TestViewerLeavesDrainingRelay(t *testing.T) {
	b := startBrowser(t)
	s := setStage(t, b, 10*time.Minute)
	p := s.watch(t)
	p.says(t, "Live from east-edge (east)")
	s.edges[0].process.signal(syscall.SIGTERM)
	p.says(t, "Live from west-edge (west)")
	leavesEarly(t, s.edges[0])
	if gap := p.gap(t); gap > hiccup {
		t.Errorf("no picture for %.0f ms", gap)
	}
}

// TestViewerAtFullRelays comes when the relays take nobody new. Who watched before has its place, also
// when it leaves and comes back.
func TestViewerAtFullRelays(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	s := setStage(t, b, 10*time.Minute)
	first := s.watch(t)
	first.says(t, "Live from east-edge (east)")
	for _, e := range s.edges {
		e.cordon(t, true)
	}
	s.api.next("second")
	second := s.watch(t)
	second.says(t, "The stream is full, trying again in 2 s")
	second.says(t, "The stream is full, trying again in 4 s")
	second.screenshot(t, "viewer-full")
	s.edges[1].cordon(t, false)
	second.says(t, "Live from west-edge (west)")

	s.edges[1].cordon(t, true)
	s.api.next("first")
	first.reload(t)
	first.says(t, "Live from east-edge (east)")
}

// leavesEarly waits for a draining relay to end before its drain_timeout of 10 s, which it does once its viewers have left.
func leavesEarly(t *testing.T, e *edge) {
	t.Helper()
	if err := e.process.wait(9 * time.Second); err != nil {
		t.Fatal(err)
	}
}
