//go:build timing

package timing

import (
	"syscall"
	"testing"
	"time"
)

// TestSlowLine is the short form of TestViewersLines. Viewers of a single rendition get a transcoder's, also after its death,
// or else audio alone. They hear the broadcast throughout, and return to the source when their lines widen.
func TestSlowLine(t *testing.T) {
	l := newLineLab(t, encodeLadder(t, 3*time.Minute), append(viewersOf(ofOne, byWebSocket), viewersOf(ofWorker, byWebSocket, byWebTransport)...))
	worker, alone, transcoded := l.startWorkers(t), l.viewers[0], l.viewers[1:]
	l.reshape(fixedLine(4000))
	l.open(t)

	const note = `player.shadowRoot.getElementById("note").textContent`
	narrowed := time.Now()
	l.reshape(fixedLine(380))
	for _, v := range transcoded {
		v.page.Become(t, "window.height === 90")
	}
	worker.Signal(syscall.SIGKILL)
	for _, v := range transcoded {
		v.page.Evaluate(t, "window.before = player.stats.frames", nil)
	}
	for _, v := range transcoded {
		v.page.Become(t, "player.stats.frames > before + 45 && window.height === 90") // more than was buffered
	}
	alone.page.Become(t, note+" === player.words.slowAudioOnly")

	l.reshape(fixedLine(4000))
	for _, v := range l.viewers {
		v.page.Become(t, `player.stats.quality === 180 && window.height === 180 && `+note+` === ""`)
	}
	for _, v := range l.viewers {
		seen := v.viewing(t, narrowed, time.Now())
		if t.Logf("%s: %s", v, seen); seen.Silent > time.Since(narrowed).Seconds()/3 {
			t.Error("want silence for a third of the time at most, even on a busy machine")
		}
	}
}
