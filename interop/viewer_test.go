package interop

import (
	"syscall"
	"testing"
	"time"
)

// TestViewer leads a browser through what happens to viewers of a fleet: the demo's page in
// Chromium, relays as processes.
func TestViewer(t *testing.T) {
	b := startBrowser(t)
	t.Run("nearest relay, and the next when it is killed", func(t *testing.T) { viewerKilled(t, b) })
	t.Run("token renewed", func(t *testing.T) { viewerRenewed(t, b) })
	t.Run("relay that is stopped", func(t *testing.T) { viewerSentOn(t, b) })
	t.Run("full relays", func(t *testing.T) { viewerFull(t, b) })
	t.Run("@moq/net", func(t *testing.T) { viewerOfOthers(t, b) })
}

// viewerOfOthers plays with another library over the chooser's transports. The relay takes no
// session without a token, so that it has to get there.
func viewerOfOthers(t *testing.T, b *browser) {
	s := setStage(t, b, 10*time.Minute)
	for _, transport := range []string{"webtransport", "websocket"} {
		p := b.open(t, "chooser", map[string]string{
			"api": s.api.url, "stream": "st_demo", "transport": transport, "ws": s.edges[0].url("ws") + scope,
		})
		p.wait(t, "window.frames > 25", 20*time.Second, nil)
		var got transferResult
		p.evaluate(t, "window.result", &got)
		if want := (transferResult{Version: "moq-lite-05", Transport: transport}); got != want {
			t.Errorf("plays over %+v, want %+v", got, want)
		}
	}
}

// viewerKilled allows a busy machine two bad attempts.
func viewerKilled(t *testing.T, b *browser) {
	var gaps []float64
	for range 3 {
		gap := killNearest(t, b)
		if gap <= 3000 {
			return
		}
		gaps = append(gaps, gap)
	}
	t.Errorf("no picture for %.0f ms, want 3000 at most", gaps)
}

// killNearest kills the relay that a page watches, and returns for how many milliseconds it
// had no picture.
func killNearest(t *testing.T, b *browser) (gap float64) {
	s := setStage(t, b, 10*time.Minute)
	p := s.watch(t)
	p.says(t, "Live from east-edge (east)", 20*time.Second)
	eventually(t, 10*time.Second, "timings of both relays", func() error {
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
	p.says(t, "Live from west-edge (west)", 20*time.Second)
	p.become(t, `document.getElementById("moved").textContent.includes("moved from east-edge")`, time.Second)
	p.screenshot(t, "viewer-moved")
	return p.gap(t)
}

// hiccup is how long a busy machine may show no picture, in milliseconds, though nothing is the matter.
const hiccup = 1500

// viewerRenewed watches for longer than a token lives, at relays that take nobody new.
func viewerRenewed(t *testing.T, b *browser) {
	s := setStage(t, b, 8*time.Second)
	p := s.watch(t)
	p.says(t, "Live from east-edge (east)", 20*time.Second)
	for _, e := range s.edges {
		e.cordon(t, true)
	}
	eventually(t, 40*time.Second, "two renewals", func() error {
		if refreshed, _ := s.api.report(); refreshed < 3 {
			return errNotYet
		}
		return nil
	})
	p.says(t, "Live from east-edge (east)", time.Second)
	var moved string
	p.evaluate(t, `document.getElementById("moved").textContent`, &moved)
	if gap := p.gap(t); moved != "" || gap > hiccup {
		t.Errorf("no picture for %.0f ms, moved: %q", gap, moved)
	}
}

// viewerSentOn watches at a relay that is stopped for an upgrade: it leaves before the relay's
// patience ends, and misses nothing.
func viewerSentOn(t *testing.T, b *browser) {
	s := setStage(t, b, 10*time.Minute)
	p := s.watch(t)
	p.says(t, "Live from east-edge (east)", 20*time.Second)
	s.edges[0].process.signal(syscall.SIGTERM)
	p.says(t, "Live from west-edge (west)", 20*time.Second)
	s.edges[0].process.succeed(t, 9*time.Second) // drain_timeout is 10 s
	if gap := p.gap(t); gap > hiccup {
		t.Errorf("no picture for %.0f ms", gap)
	}
}

// viewerFull comes when the relays take nobody new. Who watched before has its place, also
// when it leaves and comes back.
func viewerFull(t *testing.T, b *browser) {
	s := setStage(t, b, 10*time.Minute)
	first := s.watch(t)
	first.says(t, "Live from east-edge (east)", 20*time.Second)
	for _, e := range s.edges {
		e.cordon(t, true)
	}
	s.api.next("second")
	second := s.watch(t)
	second.says(t, "The stream is full, trying again in 2 s", 20*time.Second)
	second.says(t, "The stream is full, trying again in 4 s", 20*time.Second)
	second.screenshot(t, "viewer-full")
	s.edges[1].cordon(t, false)
	second.says(t, "Live from west-edge (west)", 30*time.Second)

	s.edges[1].cordon(t, true)
	s.api.next("first")
	first.reload(t)
	first.says(t, "Live from east-edge (east)", 20*time.Second)
}
