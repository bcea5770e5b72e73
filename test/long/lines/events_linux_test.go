//go:build long

package lines

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlines"
)

// TestLongKeyFrames narrows the lines of a broadcast with a key frame every 8 s, about x264's default.
func TestLongKeyFrames(t *testing.T) {
	benchmark(t, 8*time.Second, shiftsOf(testlines.ByWebTransport, testlines.ByFirefox), func(r lineRound, t *testing.T) {
		r.open(t)
		r.awaitAge(t)
		r.narrow(t, "mobile 850", mobileLine(850), 30*time.Second)
		r.Reshape(testlines.FixedLine(4000))
		for _, v := range r.Viewers {
			v.Page.Become(t, fmt.Sprintf("/* %s */ window.height === %d", v, testlines.BestHeight))
		}
		r.awaitAge(t)
		r.narrow(t, "750", testlines.FixedLine(750), 42*time.Second)
		r.awaitAge(t)
		r.narrow(t, "380", testlines.FixedLine(380), 22*time.Second)
	})
}

// TestPause pauses a recorded broadcast for a second, on a line that does not carry its best rendition. The recording has
// the publisher's renditions, but not a worker's.
func TestPause(t *testing.T) {
	for _, interval := range []time.Duration{2 * time.Second, 8 * time.Second} {
		t.Run(interval.String(), func(t *testing.T) {
			benchmark(t, interval, shiftsOf(testlines.ByWebTransport, testlines.ByFirefox), lineRound.pause)
		})
	}
}

func (r lineRound) pause(t *testing.T) {
	r.StartService(t, "moqmesh-archive", "--folder", t.TempDir(), "--record", "**", "--retention-min-free", "0")
	r.open(t)
	r.Reshape(testlines.FixedLine(750))
	for _, v := range r.Viewers {
		settled := "window.height === 144"
		if v.Source == testlines.OfOne {
			settled = `player.shadowRoot.getElementById("note").textContent !== ""`
		}
		v.Page.Become(t, fmt.Sprintf("/* %s */ player.seekable.length > 0 && %s", v, settled))
	}
	r.awaitAge(t)
	r.everywhere(t, "player.pause()")
	time.Sleep(time.Second)
	r.everywhere(t, `player.play(), setTimeout(() => { window.told = player.shadowRoot.getElementById("note").textContent; }, 3000)`)
	r.measureStalls(t, "pause", 42*time.Second)
	for _, v := range r.Viewers {
		var got, want struct{ Live, Told bool }
		v.Page.Evaluate(t, `({ live: player.state === "live", told: window.told === player.words.resumedLive })`, &got)
		want.Live, want.Told = v.Source == testlines.OfWorker, v.Source == testlines.OfWorker
		if got != want {
			t.Errorf("%s: after the pause %+v, want %+v", v, got, want)
		}
	}
}

// open starts the workers and the viewers, on wide lines.
func (r lineRound) open(t *testing.T) {
	r.StartWorkers(t)
	r.Reshape(testlines.FixedLine(4000))
	r.Open(t)
	time.Sleep(4 * time.Second)
}

func (r lineRound) everywhere(t *testing.T, script string) {
	for _, v := range r.Viewers {
		v.Page.Evaluate(t, script, nil)
	}
}

// awaitAge waits until the last key frame has the round's age, which decides how much a new rendition has to catch up.
// The sources begin with a key frame at 0, and within a second of each other.
func (r lineRound) awaitAge(t *testing.T) {
	var seconds float64
	r.Viewers[0].Page.Evaluate(t, "player.mediaTime + player.stats.behind / 1000", &seconds)
	age := time.Duration(seconds*float64(time.Second)) % r.interval
	time.Sleep((r.age - age + r.interval) % r.interval)
}
