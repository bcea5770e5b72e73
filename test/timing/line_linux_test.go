//go:build timing

package timing

import (
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlines"
)

// TestSlowLine is the short form of TestViewersLines. Viewers of a single rendition get a transcoder's, also after its death,
// or else audio alone. They hear the broadcast throughout, and return to the source when their lines widen.
func TestSlowLine(t *testing.T) {
	viewers := testlines.ViewersOf(testlines.OfOne, testlines.ByWebSocket)
	viewers = append(viewers, testlines.ViewersOf(testlines.OfWorker, testlines.ByWebSocket, testlines.ByWebTransport)...)
	l := testlines.NewLab(t, testlines.EncodeLadder(t, 3*time.Minute, 2*time.Second), viewers)
	worker, alone, transcoded := l.StartWorkers(t), l.Viewers[0], l.Viewers[1:]
	l.Reshape(testlines.FixedLine(4000))
	l.Open(t)

	const note = `player.shadowRoot.getElementById("note").textContent`
	narrowed := time.Now()
	l.Reshape(testlines.FixedLine(380))
	for _, v := range transcoded {
		v.Page.Become(t, "window.height === 90")
	}
	worker.Signal(syscall.SIGKILL)
	for _, v := range transcoded {
		v.Page.Evaluate(t, "window.before = player.stats.frames", nil)
	}
	for _, v := range transcoded {
		v.Page.Become(t, "player.stats.frames > before + 45 && window.height === 90") // more than was buffered
	}
	alone.Page.Become(t, note+" === player.words.slowAudioOnly")

	l.Reshape(testlines.FixedLine(4000))
	for _, v := range l.Viewers {
		v.Page.Become(t, `player.stats.quality === 180 && window.height === 180 && `+note+` === ""`)
	}
	widened := time.Now()
	frozen := alone.Viewing(t, narrowed, widened).Frozen
	for _, v := range l.Viewers {
		seen := v.Viewing(t, narrowed, widened)
		t.Logf("%s: %s", v, seen)
		if seen.Silent > frozen/2 {
			t.Errorf("want silence for at most half of the %.1f s that video without priority was frozen", frozen)
		}
	}
}
