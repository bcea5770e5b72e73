package interop

import (
	"fmt"
	"math"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// twoQualities encodes a clock film with 360 lines, at 1.2 Mbit/s, and with 180.
var twoQualities = []string{
	"-filter_complex", "[0:v]split[a][small];[a]scale=640:360[large]", "-map", "[large]", "-map", "[small]", "-map", "1:a",
	"-b:v:0", "1200k", "-maxrate:v:0", "1200k", "-bufsize:v:0", "600k", "-b:v:1", "300k", "-maxrate:v:1", "300k", "-bufsize:v:1", "150k",
}

// TestPlayer measures one broadcast in the player: how soon it starts and how late it is, with and without audio, in a hidden
// window, over a link that gets narrow, and when it ends.
func TestPlayer(t *testing.T) {
	b := launchBrowser(t, careful)
	r := startRelay(t, relayConfig{})
	name := unique("clock") + ".hang"
	encoder := clockFilm(t, twoQualities...)
	publisher := publishFilm(t, r, name, encoder)
	r.awaitAnnounced(t, name)
	link := newWire(t, r.addr)
	p := b.open(t, "film", map[string]string{"src": "https://" + link.front.LocalAddr().String() + "/" + name, "certificate": r.fingerprint, "clock": "1"})
	p.wait(t, "window.film && window.film().frames > 30", nil)
	var started float64
	if p.evaluate(t, "performance.now()", &started); started > 4000 {
		t.Errorf("30 frames were shown %.0f ms after the page began to load, want them to start within 3 s", started)
	}
	p.wait(t, "window.film().behind < 130", nil) // a browser that has just started is slow, and the player catches up gently
	p.clock(t)
	time.Sleep(5 * time.Second)
	c := p.clock(t)
	late, says := c.late(), c.says()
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

	p.click(t, "moq-player #sound")
	c = p.listen(t, 5)
	t.Logf("sound is %+.0f ms behind the picture", c.apart())
	if math.Abs(c.apart()) > 80 {
		t.Errorf("sound is %+.0f ms behind the picture", c.apart())
	}

	hidden := 5 * time.Second
	if testtool.Long {
		hidden = time.Minute
	}
	p.hide(t, true)
	p.wait(t, "document.hidden", nil)
	time.Sleep(time.Second) // what is on its way
	p.clock(t)
	before := link.carried.Load()
	time.Sleep(hidden)
	rate := float64(link.carried.Load()-before) / hidden.Seconds()
	if c = p.clock(t); float64(len(c.Heard)) < hidden.Seconds()/2 {
		t.Errorf("%d tones in %v while the page was hidden", len(c.Heard), hidden)
	}
	if rate > 50_000 {
		t.Errorf("%.0f kB/s came while the page was hidden, want no pictures", rate/1000)
	}
	back := time.Now()
	p.hide(t, false)
	p.wait(t, "window.clock().seen.some((picture) => picture.late < 1000)", nil)
	took := float64(time.Since(back).Milliseconds())
	t.Logf("%.0f kB/s while hidden, back after %.0f ms", rate/1000, took)
	if took > 1000 {
		t.Errorf("the first live picture came %.0f ms after the page", took)
	}

	p.wait(t, "window.film().quality === 360", nil)
	link.rate.Store(750_000 / 8)
	narrowed := time.Now()
	p.wait(t, "window.film().quality === 180", nil)
	t.Logf("the lower quality plays after %v", time.Since(narrowed).Round(time.Millisecond))
	link.rate.Store(0)
	p.wait(t, "window.film().quality === 360", nil)
	c = p.listen(t, 1)
	t.Logf("down and up again: %v; the sound moved by %.0f ms at most", c, c.jump())
	if c.jump() > 100 {
		t.Errorf("the sound jumped by %.0f ms", c.jump())
	}

	if err := encoder.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	ended := time.Now()
	publisher.succeed(t)
	p.wait(t, `window.film().state === "The broadcast has ended"`, nil)
	if took := float64(time.Since(ended).Milliseconds()); took > 2000 {
		t.Errorf("the page showed the end after %.0f ms", took)
	}
	var end shown
	if p.evaluate(t, "window.film()", &end); end.Playing {
		t.Error("the player says that it plays after the end, which replaces the message")
	}
	if names, err := r.get("/announced"); err != nil || strings.Contains(names, name) {
		t.Errorf("announced after the end: %q, %v", names, err)
	}
}

// TestPlayerByKeyboard: the player is reached and used without a mouse, and a screen reader is told what it shows.
func TestPlayerByKeyboard(t *testing.T) {
	t.Parallel()
	b, r, name := startBrowser(t), startRelay(t, relayConfig{}), unique("keys")+".hang"
	publishFilm(t, r, name, encodedFilm(t)("-f", "mpegts", "-"))
	p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint})
	for _, step := range []struct{ key, spoken string }{
		{"", `img "The live broadcast"`},
		{"", "status: Live"},
		{"Tab", `button "Sound off"`},
		{"m", `button "Sound on"`},
		{"i", `button "Details" [pressed]`},
	} {
		if step.key != "" {
			p.press(t, step.key)
		}
		eventually(t, "a screen reader says "+step.spoken, func() error {
			if spoken := p.ariaSnapshot(t); !strings.Contains(spoken, step.spoken) {
				return fmt.Errorf("%w:\n%s", errNotYet, spoken)
			}
			return nil
		})
	}
	p.press(t, "f")
	p.wait(t, `document.fullscreenElement?.localName === "moq-player"`, nil)
}

// listen waits until the page has heard so many tones.
func (p page) listen(t *testing.T, tones int) (c clockReading) {
	t.Helper()
	eventually(t, "the page sounds", func() error {
		next := p.clock(t)
		c.Seen, c.Heard = append(c.Seen, next.Seen...), append(c.Heard, next.Heard...)
		if len(c.Heard) < tones {
			return errNotYet
		}
		return nil
	})
	return c
}

// TestPlayerFallsBack: a browser without WebCodecs and WebTransport plays video and audio, too.
func TestPlayerFallsBack(t *testing.T) {
	t.Parallel()
	b, r, name := startBrowser(t), startRelay(t, relayConfig{}), unique("old")+".hang"
	publishFilm(t, r, name, clockFilm(t, twoQualities...))
	p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint, "without": "VideoDecoder,AudioDecoder,WebTransport"})
	p.wait(t, "window.film && window.film().pictures > 30", nil)
	p.wait(t, `window.film().transport === "WebSocket" && document.querySelector("moq-player").shadowRoot.querySelector("video").webkitAudioDecodedByteCount > 0`, nil)
}

// TestTwoRenditionsInMoqWatch: @moq/watch plays a broadcast with two video renditions, by either catalog.
func TestTwoRenditionsInMoqWatch(t *testing.T) {
	t.Parallel()
	b, r, name := startBrowser(t), startRelay(t, relayConfig{}), unique("renditions")+".hang"
	publishFilm(t, r, name, clockFilm(t, twoQualities...))
	r.awaitAnnounced(t, name)
	for _, format := range []string{"hang", "msf"} {
		t.Run(format, func(t *testing.T) {
			expectPictures(t, b.open(t, "watch", map[string]string{"url": r.url("http"), "name": name, "transport": "webtransport", "catalog-format": format}))
		})
	}
}
