//go:build timing

package timing

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestAuction runs examples/auction through two relays and an archive. Each bid and each event appears once, in order
// and with its frame: live, across a pause, after rewinding and back at live. test/js/auction.mjs reads the frames from
// the screen.
func TestAuction(t *testing.T) {
	origin, edge := testmedia.StartRecorded(t)
	b, site, name := testbrowser.Shared(t), serveAuction(t), testproc.Unique("auction")+".hang"
	selling := url.Values{"src": {origin.URL("https") + name}, "certificate": {origin.Fingerprint}, "sell": {""}}
	auctioneer := b.OpenURL(t, "auctioneer", site+selling.Encode())
	auctioneer.Evaluate(t, `import("/test/js/auction.mjs").then((m) => m.sell())`, nil)
	testmedia.AwaitReplay(t, edge, name)
	for _, engine := range []string{"WebCodecs", "MSE"} {
		t.Run(engine, func(t *testing.T) {
			watching := url.Values{"src": {edge.URL("https") + name}, "certificate": {edge.Fingerprint}, "engine": {engine}}
			p := b.OpenURL(t, "bidder", site+watching.Encode())
			p.Wait(t, `document.querySelector("moq-player")?.stats.frames > 30`, nil)
			p.Evaluate(t, `import("/test/js/auction.mjs").then((m) => m.watch())`, nil)
			judgeAuction(t, p, "live", "live", 25)

			p.Evaluate(t, `player.pause()`, nil)
			p.Wait(t, `player.seekable.end(0) > player.currentTime + 2`, nil)
			p.Evaluate(t, `player.play()`, nil)
			judgeAuction(t, p, "across a pause", "replay", 40)

			p.Evaluate(t, `player.currentTime -= 5`, nil)
			judgeAuction(t, p, "rewound", "replay", 25)

			p.Evaluate(t, `player.seekToLive()`, nil)
			judgeAuction(t, p, "back at live", "live", 15)
		})
	}
}

// serveAuction serves the repository, and returns the address of the example up to its query. With engine=MSE the page
// has no WebCodecs.
func serveAuction(t *testing.T) string {
	t.Helper()
	page := golden.Read(t, testtool.Root("examples/auction/index.html"))
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(os.DirFS(testtool.Root())))
	mux.HandleFunc("GET /examples/auction/{$}", func(w http.ResponseWriter, req *http.Request) {
		text := page
		if req.FormValue("engine") == "MSE" {
			text = strings.Replace(page, "<title>", "<script>delete window.VideoDecoder</script><title>", 1)
		}
		_, _ = fmt.Fprint(w, text) // the test notices a page that does not load
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL + "/examples/auction/?"
}

// auctionFrame is a frame that was on the screen: its number, since when, and the player's mediaTime for it.
type auctionFrame struct {
	Number, Refresh int
	At, MediaTime   float64
}

// auctionLine is a line of the list, and when it appeared.
type auctionLine struct {
	Text    string
	Refresh int
	At      float64
}

// reached returns the index of the frame with which the screen got to a number or beyond, or -1. After a stall or at a
// pause a video element can step back and get there again; then the time nearest to the line counts.
func reached(frames []auctionFrame, number int, line auctionLine) int {
	nearest := -1
	for i := 1; i < len(frames); i++ {
		if frames[i-1].Number >= number || frames[i].Number < number {
			continue
		}
		if nearest < 0 || math.Abs(line.At-frames[i].At) < math.Abs(line.At-frames[nearest].At) {
			nearest = i
		}
	}
	return nearest
}

// comesWith reports whether a line came with the first of the frames. It counts refreshes of the page, because a busy
// browser can delay them without limit. The report of a video element can be one refresh off what a page reads from
// it, and it leaves out a frame that appears while the one before is being reported.
func comesWith(line auctionLine, frames []auctionFrame) bool {
	early := line.Refresh < frames[0].Refresh-1
	late := len(frames) > 1 && line.Refresh > frames[1].Refresh+1
	return !early && !late
}

// judgeAuction waits until the list has got so many lines since the last seek whose frames were shown, and checks all.
func judgeAuction(t *testing.T, p testbrowser.Page, phase, state string, lines int) {
	t.Helper()
	const every, hammerEvery = 7, 28 // frames
	const limit = 50                 // ms, for the median
	// After a seek the player subscribes to each track again, and does not hold the first pictures back for the other tracks.
	const subscribing = 500 // ms
	var seen struct {
		Frames []auctionFrame
		Lines  []auctionLine
	}
	judged := fmt.Sprintf(`seen.frames.filter(({ at }) => at > seen.frames[1]?.at + %d)`, subscribing)
	shown := `seen.lines.filter(({ text }) => ` + judged + `.some(({ number }) => number == text.match(/\d+/)?.[0]))`
	p.Wait(t, fmt.Sprintf(`%s.length >= %d && player.state === %q && seen`, shown, lines, state), &seen)
	// After a seek, the screen keeps an old frame until the first new one.
	frames := seen.Frames[min(1, len(seen.Frames)):]
	var bids, sales []int
	var offsets []float64
	for _, line := range seen.Lines {
		var number, amount int
		if _, err := fmt.Sscanf(line.Text, "<b>%d bids %d", &number, &amount); err == nil {
			bids = append(bids, amount)
		} else if _, err := fmt.Sscanf(line.Text, "Sold to <b>%d", &number); err == nil {
			sales = append(sales, number)
		} else {
			t.Fatalf("%s: the list says %q", phase, line.Text)
		}
		// Not every line has a frame: the first after a seek are from before its position, and Media Source Extensions
		// show nothing from a hole in the camera's video up to the next key frame.
		hasFrame := slices.ContainsFunc(frames, func(f auctionFrame) bool { return f.Number == number })
		i := reached(frames, number, line)
		if !hasFrame || i < 0 || frames[i].At <= frames[0].At+subscribing {
			continue
		}
		offset := line.At - frames[i].At
		offsets = append(offsets, math.Abs(offset))
		if !comesWith(line, frames[i:]) {
			t.Errorf("%s: %q came at refresh %d, %+.0f ms from its frame; the screen showed %+v",
				phase, line.Text, line.Refresh, offset, frames[max(i-6, 0):min(i+4, len(frames))])
		}
	}
	for step, numbers := range map[int][]int{every: bids, hammerEvery: sales} {
		for i := 1; i < len(numbers); i++ {
			if numbers[i] != numbers[i-1]+step {
				t.Fatalf("%s: the list has the frames %v, want every %dth once", phase, numbers, step)
			}
		}
	}
	if len(offsets) < lines-4 || len(sales) < 2 {
		t.Fatalf("%s: only %d lines have a frame, and %d are events: %+v", phase, len(offsets), len(sales), seen)
	}
	median := testtiming.Median(offsets)
	t.Logf("%s: %d lines, median %.1f ms and at most %.1f ms from their frame", phase, len(offsets), median, slices.Max(offsets))
	if median > limit {
		t.Errorf("%s: want a median of at most %d ms, got %.0f", phase, limit, offsets)
	}
	// A video element reports a frame up to one refresh after it has appeared, so single steps of mediaTime can be off.
	const span = 6
	var steps []float64
	for i := span; i < len(frames); i++ {
		if from, to := frames[i-span], frames[i]; to.Number > from.Number {
			steps = append(steps, 1000*(to.MediaTime-from.MediaTime)/float64(to.Number-from.Number))
		}
	}
	if step := testtiming.Median(steps); step < 25 || step > 50 {
		t.Errorf("%s: mediaTime advances by %.0f ms with each frame, want about 33", phase, step)
	}
}
