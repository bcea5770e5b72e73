//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestDemo runs the README's first command and watches its page: the picture moves, and the
// figures are figures. A camera published there is seen. Without WebTransport it moves, too. A higher price
// moves the film to the hub. When the origin hangs the drawing shows another route, when the relay in use is killed the picture comes from the other region, and when the publisher hangs the page says so.
//
// The test runs alone: it expects the player to stay at its first relay, which it may leave on a busy machine.
func TestDemo(t *testing.T) {
	b := testbrowser.Shared(t)
	demo, urls := startDemo(t, exec.Command(testproc.Program(t, "moqmesh"), "demo", "--json"))
	p := b.OpenURL(t, "demo", urls.Page)
	p.Become(t, `document.getElementById("state").dataset.state === "live"`)
	p.Become(t, `Number(document.getElementById("frames").textContent) > 25`)
	p.Become(t, `/^[\d.]+ ms$/.test(document.getElementById("latency").textContent)`)
	p.Become(t, `/^[\d.]+ [kM]bit\/s$/.test(document.getElementById("bitrate").textContent)`)
	const sample = `(() => { const c = document.querySelector("#film moq-player").shadowRoot.querySelector("canvas");
		return [...c.getContext("2d").getImageData(0, 0, c.width, c.height).data].filter((_, i) => i % 97 === 0).join() })()`
	var first string
	p.Evaluate(t, sample, &first)
	p.Become(t, sample+` !== `+quote(first))
	for _, look := range []struct {
		scheme string
		width  int64
	}{{"light", 1100}, {"dark", 1100}, {"dark", 380}} {
		p.Emulate(t, look.scheme, look.width)
		p.Screenshot(t, fmt.Sprintf("demo-%s-%d", look.scheme, look.width))
	}
	t.Run("WebSocket", func(t *testing.T) { // a subtest closes its pages, which would slow down the rest
		fallback := b.OpenURL(t, "demo-websocket", urls.Page+"?transport=websocket")
		fallback.Become(t, `document.getElementById("transport").textContent === "WebSocket"`)
		fallback.Become(t, `Number(document.getElementById("frames").textContent) > 25`)
	})
	var relays int
	p.Evaluate(t, askAPI, &relays)
	if relays != 2 {
		t.Errorf("a renewed token comes with %d relays, want 2", relays)
	}
	t.Run("status", func(t *testing.T) {
		status := b.OpenURL(t, "demo-status", urls.Status)
		status.Become(t, `["eu-origin", "eu-edge", "us-origin", "us-edge"].every((id) => document.body.textContent.includes(id))`)
		status.Screenshot(t, "demo-status")
	})
	ownMemory(t, urls)
	for _, link := range []string{"status", "relays/us-origin/routes"} {
		if res, err := http.Get(urls.Page + link); err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("the page's link to %s: %v, %v", link, res, err)
		}
	}
	p.Evaluate(t, `(() => { `+publisher+`.setAttribute("height", "180"); `+publisher+`.publish("camera"); })()`, nil)
	p.Become(t, `!document.getElementById("camera").hidden`) // somebody watches it
	p.Screenshot(t, "demo-camera")
	p.Evaluate(t, publisher+`.stop()`, nil)
	rewindDemo(t, p, urls)
	sendToDemo(t, urls)
	t.Run("price", func(t *testing.T) {
		testtool.LongOnly(t) // TestCheapestTrees moves a tree in a suite
		stream, _ := dragPrice(t, p)
		operatorSeesHub(t, b, urls, stream)
	})
	killWatched(t, p, urls.Directory)
	signalPart(t, urls.Directory, "publisher", syscall.SIGSTOP)
	p.Says(t, "Waiting for pictures")
	p.Become(t, `document.getElementById("latency").textContent === "–"`)
	signalPart(t, urls.Directory, "publisher", syscall.SIGCONT)
	p.Says(t, "Live from ")
	strikeMesh(t, p, urls.Directory)
	endDemo(t, demo, urls)
}

// rewindDemo goes back to the start of the film and returns to live. Then it asks for the film as HLS, at the address that the page shows.
func rewindDemo(t *testing.T, p testbrowser.Page, urls demoURLs) {
	t.Helper()
	const player = `document.querySelector("#film moq-player")`
	p.Become(t, player+`.seekable.length > 0 && `+player+`.seekable.end(0) > 8`)
	p.Evaluate(t, player+`.currentTime = 0`, nil)
	p.Says(t, "Recording from ")
	p.Evaluate(t, player+`.seekToLive()`, nil)
	p.Says(t, "Live from ")
	p.Become(t, `document.getElementById("links").textContent.includes(`+quote(urls.HLS)+`)`)
	testproc.Eventually(t, "the film is served as HLS", func() error {
		list, err := testfleet.Get(urls.HLS)
		if err == nil && !strings.Contains(list, "media.m3u8") {
			err = errors.New(list)
		}
		return err
	})
	testfleet.Await(t, strings.Replace(urls.HLS, "/index.m3u8", "/.rewind/index.m3u8", 1), "#EXT-X-STREAM-INF")
}

// sendToDemo has an encoder send to the address that the demo prints. Its stream gets a smaller rendition.
func sendToDemo(t *testing.T, urls demoURLs) {
	t.Helper()
	send := testmedia.Encoder(t, "600", "-tune", "zerolatency", "-f", "flv", urls.Encoder.RTMP)
	defer testproc.Start(t, "encoder", send).Stop()
	testfleet.Await(t, strings.Replace(urls.HLS, "/demo/", "/encoder/", 1), "256x144")
	testfleet.Await(t, urls.Encoder.Watch, "moq-player")
}

// routeShown is the route that the page has drawn.
const routeShown = `document.getElementById("route").textContent`

// strikeMesh freezes the origin of home: the drawing follows, and the film goes on. Then a click kills that origin.
func strikeMesh(t *testing.T, p testbrowser.Page, dir string) {
	t.Helper()
	origin := partPID(t, dir, "eu-origin")
	signalPart(t, dir, "eu-origin", syscall.SIGSTOP)
	p.Become(t, routeShown+`.startsWith("us-origin")`)
	goesOn(t, p)
	strike(t, p, "kill/eu-origin")
	testproc.Eventually(t, "the origin is killed", func() error {
		if syscall.Kill(origin, 0) == nil {
			return testproc.ErrNotYet
		}
		return nil
	})
	p.Become(t, `/^[\d.]+ ms$/.test(document.getElementById("pause").textContent)`)
}

// strike clicks a relay or a link of the drawing.
func strike(t *testing.T, p testbrowser.Page, does string) {
	t.Helper()
	p.Evaluate(t, `document.querySelector('[data-does="`+does+`"]').dispatchEvent(new Event("click"))`, nil)
}

// goesOn waits for another second of the film.
func goesOn(t *testing.T, p testbrowser.Page) {
	t.Helper()
	const frames = `Number(document.getElementById("frames").textContent)`
	var before int
	p.Evaluate(t, frames, &before)
	p.Become(t, fmt.Sprintf("%s > %d", frames, before+25))
}

// endDemo ends the demo as Ctrl-C does. It leaves nothing behind.
func endDemo(t *testing.T, demo *testproc.Process, urls demoURLs) {
	t.Helper()
	if err := demo.Cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	select {
	case <-demo.Exited:
		if demo.Err != nil {
			t.Errorf("the demo ended with %v", demo.Err)
		}
	case <-time.After(testproc.Timeout):
		t.Error("the demo did not end")
	}
	if _, err := os.Stat(urls.Directory); err == nil {
		t.Errorf("the demo has left %s", urls.Directory)
	}
}

// demoURLs is what the demo prints.
type demoURLs struct {
	Page, Network, Status, API, Directory, HLS string
	Encoder                                    struct{ RTMP, Watch string }
}

// startDemo starts the demo, and returns once everything runs.
func startDemo(t *testing.T, cmd *exec.Cmd) (demo *testproc.Process, urls demoURLs) {
	t.Helper()
	out, to := io.Pipe()
	cmd.Stdout = to
	demo = testproc.Start(t, "demo", cmd)
	go func() {
		<-demo.Exited
		to.Close()
	}()
	if err := json.NewDecoder(out).Decode(&urls); err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = io.Copy(io.Discard, out) }()
	return demo, urls
}

// ownMemory demands that the status shows the memory of each relay, and not that of the machine.
func ownMemory(t *testing.T, urls demoURLs) {
	t.Helper()
	testproc.Eventually(t, "each relay's memory", func() error {
		var status struct {
			Regions []struct {
				Nodes []struct {
					ID  string
					Mem *float64
				}
			}
		}
		res, err := http.Get(urls.Page + "v1/status")
		if err != nil {
			return err
		}
		defer res.Body.Close()
		if err := json.NewDecoder(res.Body).Decode(&status); err != nil {
			return err
		}
		for _, r := range status.Regions {
			for _, n := range r.Nodes {
				sample, err := proc.Read(partPID(t, urls.Directory, n.ID))
				if err != nil {
					return err
				}
				const limit = 512 << 20
				if want := float64(sample.RSS) / limit; n.Mem == nil || math.Abs(*n.Mem-want) > 0.05 {
					text, _ := json.Marshal(n.Mem)
					return fmt.Errorf("%w: %s is shown to use %s of its memory, want %.3f", testproc.ErrNotYet, n.ID, text, want)
				}
			}
		}
		return nil
	})
}

// askAPI makes all calls of a player, from its page: it gets a seat, renews its token and sends
// timings. Its value is the number of relays in the last descriptor.
const askAPI = `(async () => {
	const { API } = await import("/api.js");
	const { api, stream } = await (await fetch("/config.json")).json();
	const calls = new API(new URL(api, location.href).href);
	const seat = await calls.admit(stream);
	const renewed = await calls.refresh(seat.token);
	if (renewed.token === seat.token) throw new Error("the token is the old one");
	await calls.report(renewed.token, renewed.relays.map(({ id }) => ({ id, rtt_ms: 1.5, first_frame_ms: 20 })));
	return renewed.relays.length;
})()`

// killWatched kills the control API, and by the page's button the relay that it watches, and waits until it watches the other.
func killWatched(t *testing.T, p testbrowser.Page, dir string) {
	t.Helper()
	var said, moved string
	p.Evaluate(t, `document.getElementById("moved").textContent`, &moved)
	if moved != "" {
		t.Errorf("nothing had happened to the relay, but: %s", moved)
	}
	p.Evaluate(t, `document.getElementById("state").textContent`, &said)
	on, other := "eu-edge", "us-edge"
	if strings.Contains(said, other) {
		on, other = other, on
	}
	killed := partPID(t, dir, on)
	signalPart(t, dir, "control", syscall.SIGKILL) // the page knows where else to go
	p.Evaluate(t, `document.getElementById("kill").click()`, nil)
	p.Says(t, "Live from "+other)
	shown := func(text string) string {
		return `[...document.querySelectorAll("#relays li")].some((li) => li.textContent.startsWith("` + on + `") && li.textContent.includes("` + text + `"))`
	}
	testproc.Eventually(t, on+" again", func() error {
		if partPID(t, dir, on) == killed {
			return errors.New("it has not started")
		}
		return nil
	})
	p.Become(t, shown("answers in"))
	signalPart(t, dir, on, syscall.SIGSTOP)
	p.Become(t, shown("does not answer"))
	signalPart(t, dir, on, syscall.SIGCONT)
}

// signalPart sends a signal to a process of the demo.
func signalPart(t *testing.T, dir, part string, signal syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(partPID(t, dir, part), signal); err != nil {
		t.Fatal(err)
	}
}

// partPID is the id of a process of the demo.
func partPID(t *testing.T, dir, part string) int {
	t.Helper()
	id, err := os.ReadFile(filepath.Join(dir, part+".pid"))
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(id)))
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func quote(s string) string {
	b, _ := json.Marshal(s)
	return string(b)
}
