//go:build timing

package timing

import (
	"fmt"
	"math"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestPlayer measures one broadcast in the player: how soon it starts and how late it is, with and without audio, in a hidden
// window, over a link that gets narrow, and when it ends.
func TestPlayer(t *testing.T) {
	b := testbrowser.Launch(t, testtiming.RequireClick)
	r := testrelay.Start(t, testrelay.Config{})
	name := testproc.Unique("clock") + ".hang"
	encoder := testmedia.ClockSource(t, testmedia.TwoRenditions...)
	publisher := testmedia.Publish(t, r, name, encoder)
	r.AwaitAnnounced(t, name)
	link := testrelay.NewProxy(t, r.Addr)
	p := b.Open(t, "film", map[string]string{"src": "https://" + link.Addr() + "/" + name, "certificate": r.Fingerprint, "clock": "1"})
	p.Wait(t, "window.film && window.film().frames > 30", nil)
	var started float64
	if p.Evaluate(t, "performance.now()", &started); started > 4000 {
		t.Errorf("30 frames were shown %.0f ms after the page began to load, want them to start within 3 s", started)
	}
	p.Wait(t, "window.film().behind < 130", nil) // a browser that has just started is slow, and the player catches up gently
	testtiming.ReadClock(t, p)
	time.Sleep(25 * time.Second) // one stall enlarges the jitter buffer for 10 s, and must not decide the median
	c := testtiming.ReadClock(t, p)
	late, says := c.Late(), c.Says()
	t.Logf("%v, %d not read", c, c.Unread)
	if late == 0 || late > 300 {
		t.Errorf("pictures are %.0f ms late, want 300 at most", late)
	}
	if math.Abs(late-says) > 50 {
		t.Errorf("the page says that pictures are %.0f ms late, they are %.0f", says, late)
	}
	if len(c.Heard) > 0 {
		t.Error("the page sounds before anybody has clicked")
	}

	p.Click(t, "moq-player #sound")
	c = listen(t, p, 5)
	t.Logf("sound is %+.0f ms behind the picture", c.Apart())
	if math.Abs(c.Apart()) > 80 {
		t.Errorf("sound is %+.0f ms behind the picture", c.Apart())
	}

	hidden := 5 * time.Second
	if testtool.Long {
		hidden = time.Minute
	}
	p.Hide(t, true)
	p.Wait(t, "document.hidden", nil)
	time.Sleep(time.Second) // what is on its way
	testtiming.ReadClock(t, p)
	before := link.Bytes()
	time.Sleep(hidden)
	rate := float64(link.Bytes()-before) / hidden.Seconds()
	if c = testtiming.ReadClock(t, p); float64(len(c.Heard)) < hidden.Seconds()/2 {
		t.Errorf("%d tones in %v while the page was hidden", len(c.Heard), hidden)
	}
	if rate > 50_000 {
		t.Errorf("%.0f kB/s came while the page was hidden, want no pictures", rate/1000)
	}
	back := time.Now()
	p.Hide(t, false)
	p.Wait(t, "window.clock().seen.some((picture) => picture.late < 1000)", nil)
	took := float64(time.Since(back).Milliseconds())
	t.Logf("%.0f kB/s while hidden, back after %.0f ms", rate/1000, took)
	if took > 1000 {
		t.Errorf("the first live picture came %.0f ms after the page", took)
	}

	p.Wait(t, "window.film().quality === 360", nil)
	link.Reshape(netpath.Shape{Rate: 750_000 / 8, Queue: 64_000})
	narrowed := time.Now()
	p.Wait(t, "window.film().quality === 180", nil)
	switched := time.Since(narrowed)
	if t.Logf("the lower quality plays after %v", switched.Round(time.Millisecond)); switched > 30*time.Second {
		t.Error("want 30 s at most")
	}
	link.Reshape(netpath.Shape{})
	// The narrow link drops audio too, and the jitter buffer grows by as much as the audio stalls. So only the switch
	// back up, over a clear link, shows whether a change of rendition disturbs the audio.
	t.Logf("over the narrow link: %v", testtiming.ReadClock(t, p))
	listen(t, p, 2)
	p.Wait(t, "window.film().quality === 360", nil)
	c = listen(t, p, 2)
	t.Logf("up again: %v; the sound moved by %.0f ms at most", c, c.Jump())
	if c.Jump() > 100 {
		t.Errorf("the sound jumped by %.0f ms", c.Jump())
	}

	if err := encoder.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	ended := time.Now()
	publisher.Succeed(t)
	p.Wait(t, `window.film().state === "The broadcast has ended"`, nil)
	if took := float64(time.Since(ended).Milliseconds()); took > 2000 {
		t.Errorf("the page showed the end after %.0f ms", took)
	}
	var end testmedia.PlayerState
	if p.Evaluate(t, "window.film()", &end); end.Playing {
		t.Error("the player says that it plays after the end, which replaces the message")
	}
	if names, err := r.Get("/announced"); err != nil || strings.Contains(names, name) {
		t.Errorf("announced after the end: %q, %v", names, err)
	}
}

// listen waits until the page has heard so many tones.
func listen(t *testing.T, p testbrowser.Page, tones int) (c testtiming.ClockReading) {
	t.Helper()
	testproc.Eventually(t, "the page sounds", func() error {
		next := testtiming.ReadClock(t, p)
		c.Seen, c.Heard = append(c.Seen, next.Seen...), append(c.Heard, next.Heard...)
		if len(c.Heard) < tones {
			return testproc.ErrNotYet
		}
		return nil
	})
	return c
}

// TestSoundOnABusyPage: the decoder does not wait for the page's main thread between two packets, whichever origin the player
// comes from.
func TestSoundOnABusyPage(t *testing.T) {
	b := testbrowser.Shared(t)
	p := b.Open(t, "gap", nil)
	origin := testbrowser.Site(t, "gap")
	for _, site := range []string{origin, strings.Replace(origin, "127.0.0.1", "localhost", 1)} {
		var tasks int
		p.Evaluate(t, fmt.Sprintf("import(%q).then(() => window.busy())", site+"/js/gap.js"), &tasks)
		if t.Logf("from %s: decoded within %d tasks", site, tasks); tasks > 20 {
			t.Errorf("2 s of sound are decoded within %d tasks of 100 ms, want 20 at most", tasks)
		}
	}
}
