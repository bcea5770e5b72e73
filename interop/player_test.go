package interop

import (
	"fmt"
	"math"
	"strings"
	"syscall"
	"testing"
	"time"
)

// twoQualities encodes a clock film with 360 lines, at 1.2 Mbit/s, and with 180.
var twoQualities = []string{
	"-filter_complex", "[0:v]split[a][small];[a]scale=640:360[large]", "-map", "[large]", "-map", "[small]", "-map", "1:a",
	"-b:v:0", "1200k", "-maxrate:v:0", "1200k", "-bufsize:v:0", "600k", "-b:v:1", "300k", "-maxrate:v:1", "300k", "-bufsize:v:1", "150k",
}

// within is a bound for a time in milliseconds: what a quiet machine needs with "make long", else five times that.
func within(quiet float64) float64 {
	if long {
		return quiet
	}
	return 5 * quiet
}

// TestLongPlayer watches one film in several pages: how late it is, with and without sound, in a window that nobody sees, over a
// link that gets narrow, in a browser that lacks something, in the player of others, and until it ends.
func TestLongPlayer(t *testing.T) {
	b := startBrowser(t, careful)
	r := startRelay(t, relayConfig{})
	name := unique("clock") + ".hang"
	encoder := clockFilm(t, twoQualities...)
	publisher := publishFilm(t, r, name, encoder)
	r.awaitAnnounced(t, name)
	watch := func(query map[string]string) (page, *wire) {
		w := newWire(t, r.addr)
		query["src"], query["certificate"], query["clock"] = "https://"+w.front.LocalAddr().String()+"/"+name, r.fingerprint, "1"
		return b.open(t, "film", query), w
	}

	p, link := watch(map[string]string{})
	p.wait(t, "window.film && window.film().frames > 30", time.Minute, nil)
	if long { // a browser that has just started is slow, and the player catches up gently
		p.wait(t, "window.film().behind < 130", time.Minute, nil)
	}
	p.clock(t)
	time.Sleep(5 * time.Second)
	c := p.clock(t)
	late, says := c.late(), c.says()
	t.Logf("%v, %d not read", c, c.Unread)
	if late == 0 || late > within(300) {
		t.Errorf("pictures are %.0f ms late, want %.0f at most", late, within(300))
	}
	if math.Abs(late-says) > within(50) {
		t.Errorf("the page says that pictures are %.0f ms late, they are %.0f", says, late)
	}
	if len(c.Heard) > 0 {
		t.Error("the page sounds before anybody has clicked")
	}

	p.click(t, "moq-player #sound")
	c = p.listen(t, 5)
	t.Logf("sound is %+.0f ms behind the picture", c.apart())
	if math.Abs(c.apart()) > min(within(80), 400) {
		t.Errorf("sound is %+.0f ms behind the picture", c.apart())
	}

	hidden := 5 * time.Second
	if long {
		hidden = time.Minute
	}
	p.hide(t, true)
	p.wait(t, "document.hidden", 5*time.Second, nil)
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
	p.wait(t, fmt.Sprintf("window.clock().seen.some((picture) => picture.late < %.0f)", within(1000)), 20*time.Second, nil)
	took := float64(time.Since(back).Milliseconds())
	t.Logf("%.0f kB/s while hidden, back after %.0f ms", rate/1000, took)
	if took > within(1000) {
		t.Errorf("the first live picture came %.0f ms after the page", took)
	}

	p.wait(t, "window.film().quality === 360", time.Minute, nil)
	link.rate.Store(750_000 / 8)
	narrowed := time.Now()
	p.wait(t, "window.film().quality === 180", 30*time.Second, nil)
	t.Logf("the lower quality plays after %v", time.Since(narrowed).Round(time.Millisecond))
	link.rate.Store(0)
	p.wait(t, "window.film().quality === 360", time.Minute, nil)
	c = p.listen(t, 1)
	t.Logf("down and up again: %v; the sound moved by %.0f ms at most", c, c.jump())
	if c.jump() > within(100) {
		t.Errorf("the sound jumped by %.0f ms", c.jump())
	}

	old := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint, "without": "VideoDecoder,AudioDecoder,WebTransport"})
	old.wait(t, "window.film && window.film().pictures > 30", time.Minute, nil)
	old.wait(t, `window.film().transport === "WebSocket" && document.querySelector("moq-player").shadowRoot.querySelector("video").webkitAudioDecodedByteCount > 0`, 20*time.Second, nil)
	for _, format := range []string{"hang", "msf"} {
		expectPictures(t, b.open(t, "watch", map[string]string{"url": r.url("http"), "name": name, "transport": "webtransport", "catalog-format": format}))
	}

	encoder.Process.Signal(syscall.SIGTERM)
	ended := time.Now()
	publisher.succeed(t, 20*time.Second)
	p.wait(t, `window.film().state === "The broadcast has ended"`, 20*time.Second, nil)
	if took := float64(time.Since(ended).Milliseconds()); took > within(2000) {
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
			if err := b.do(request{Op: "press", Page: p.id, Expression: step.key}, nil); err != nil {
				t.Fatal(err)
			}
		}
		eventually(t, 30*time.Second, "a screen reader says "+step.spoken, func() error {
			var spoken string
			if err := b.do(request{Op: "speak", Page: p.id}, &spoken); err != nil || strings.Contains(spoken, step.spoken) {
				return err
			}
			return fmt.Errorf("%w:\n%s", errNotYet, spoken)
		})
	}
	if err := b.do(request{Op: "press", Page: p.id, Expression: "f"}, nil); err != nil {
		t.Fatal(err)
	}
	p.wait(t, `document.fullscreenElement?.localName === "moq-player"`, 30*time.Second, nil)
}

// listen waits until the page has heard so many tones.
func (p page) listen(t *testing.T, tones int) (c clockReading) {
	t.Helper()
	eventually(t, time.Minute, "the page sounds", func() error {
		next := p.clock(t)
		c.Seen, c.Heard = append(c.Seen, next.Seen...), append(c.Heard, next.Heard...)
		if len(c.Heard) < tones {
			return errNotYet
		}
		return nil
	})
	return c
}

func (p page) click(t *testing.T, selector string) {
	t.Helper()
	if err := p.b.do(request{Op: "click", Page: p.id, Expression: selector}, nil); err != nil {
		t.Fatalf("click %s: %v", selector, err)
	}
}

// hide minimizes the page's window, or brings it back.
func (p page) hide(t *testing.T, on bool) {
	t.Helper()
	op := "show"
	if on {
		op = "hide"
	}
	if err := p.b.do(request{Op: op, Page: p.id}, nil); err != nil {
		t.Fatalf("%s: %v", op, err)
	}
}
