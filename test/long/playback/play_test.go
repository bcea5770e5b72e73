//go:build long

package playback

import (
	"math"
	"os"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// playTime is how long TestPlay watches: ten minutes, or as long as MOQMESH_PLAY says.
func playTime(t *testing.T) time.Duration {
	t.Helper()
	if text := os.Getenv("MOQMESH_PLAY"); text != "" {
		d, err := time.ParseDuration(text)
		if err != nil {
			t.Fatalf("MOQMESH_PLAY: %v", err)
		}
		return d
	}
	return 10 * time.Minute
}

// TestPlay: a page that plays for hours takes no more memory than after the first minutes, is no later, and its sound stays
// with the picture.
func TestPlay(t *testing.T) {
	const parts = 20
	whole := playTime(t)
	each, most := whole/parts, 80.0
	b := testbrowser.Launch(t, testtiming.RequireClick)
	r := testrelay.Start(t, testrelay.Config{})
	name := testproc.Unique("clock") + ".hang"
	publisher := testmedia.Publish(t, r, name, testmedia.ClockSource(t))
	r.AwaitAnnounced(t, name)
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint, "clock": "1"})
	p.Wait(t, "window.film && window.film().frames > 30", nil)
	p.Click(t, "moq-player #sound")
	var late, wrong, apart []float64
	memory := map[string][]float64{} // in MB
	for range parts {
		var c testtiming.ClockReading
		for end := time.Now().Add(each); time.Now().Before(end); {
			time.Sleep(min(time.Until(end), 10*time.Second))
			next := testtiming.ReadClock(t, p) // the page would keep it all
			c.Seen, c.Heard, c.Unread = append(c.Seen, next.Seen...), append(c.Heard, next.Heard...), c.Unread+next.Unread
		}
		used := map[string]float64{"browser": b.Memory(t) / 1e6, "relay": residentMB(t, r.Process), "publisher": residentMB(t, publisher)}
		for name, mb := range used {
			memory[name] = append(memory[name], mb)
		}
		if len(c.Seen) == 0 {
			t.Errorf("no picture for %v", each)
		}
		late, wrong = append(late, c.Late()), append(wrong, math.Abs(c.Says()-c.Late()))
		if len(c.Heard) > 0 {
			apart = append(apart, c.Apart())
		}
		t.Logf("%s: %v; browser %.0f MB, relay %.0f, publisher %.0f", time.Now().Format(time.TimeOnly), c, used["browser"], used["relay"], used["publisher"])
	}
	if len(apart) < parts/4 || math.Abs(testtiming.Median(apart)) > most {
		t.Errorf("in %d of %d parts there was sound, %+.0f ms from the picture; want %.0f at most", len(apart), parts, testtiming.Median(apart), most)
	}
	t.Logf("medians: late by %.0f ms, the player's figure off by %.0f, sound %+.0f from the picture", testtiming.Median(late), testtiming.Median(wrong), testtiming.Median(apart))
	if testtiming.Median(late) > 300 || testtiming.Median(wrong) > 50 {
		t.Error("want pictures late by 300 ms and the player's figure off by 50 at most")
	}
	if first, last := testtiming.Median(late[1:parts/4]), testtiming.Median(late[parts-parts/4:]); last > first+50 {
		t.Errorf("pictures were %.0f ms late at first and %.0f at last", first, last)
	}
	if whole < 10*time.Minute { // decoders and caches still fill
		return
	}
	if len(apart) < parts || math.Abs(testtiming.Median(apart[parts-parts/4:])) > most {
		t.Errorf("want sound in every part, and at last within %.0f ms of the picture: %.0f", most, apart)
	}
	for name, mb := range memory {
		if first, last := testtiming.Median(mb[1:parts/4]), testtiming.Median(mb[parts-parts/4:]); last > first*1.15+20 {
			t.Errorf("the %s took %.0f MB at first and %.0f at last", name, first, last)
		}
	}
}

func residentMB(t *testing.T, p *testproc.Process) float64 {
	t.Helper()
	state, err := proc.ReadProcess(p.Cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	return float64(state.RSS) / 1e6
}
