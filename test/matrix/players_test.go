//go:build e2e

package matrix

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestPlayers pairs each player with every way in and every event.
func TestPlayers(t *testing.T) {
	testtool.LongOnly(t)
	const atOnce = 2 // broadcasts, each with two players
	needLibav(t)
	p := openPlayers(t)
	readers := []reader{
		{live, "our player", p.playMoQ, true},
		{rewind, "our player", func(t *testing.T, b *broadcast) []playback {
			b.awaitRecording(t)
			testproc.Eventually(t, "the live broadcast is withdrawn, so that the player takes the recording", func() error {
				list, err := b.site.relay.Get("/announced")
				if slices.Contains(strings.Fields(list), b.name) {
					return testproc.ErrNotYet
				}
				return err
			})
			return p.playMoQ(t, b)
		}, true},
		{liveHLS, "hls.js", func(t *testing.T, b *broadcast) []playback { return p.playHLS(t, b, b.livePlaylist(t), -1) }, true},
		{recordedHLS, "hls.js", func(t *testing.T, b *broadcast) []playback { return p.playHLS(t, b, b.recordedPlaylist(t), -1) }, true},
		{recordedHLS, "GStreamer", func(t *testing.T, b *broadcast) []playback { return readGStreamer(t, b) }, false},
	}
	for some := range slices.Chunk(round(t, len(ways)-1), atOnce) {
		t.Run("from "+some[0].event.name, func(t *testing.T) { play(t, some, readers) })
	}
}

// TestJoinLongGroups: with x264's defaults and an early cut, hls.js plays wherever in a group it joins, live and recorded.
func TestJoinLongGroups(t *testing.T) {
	testtool.LongOnly(t)
	const length = 36 * time.Second
	p := openPlayers(t)
	b := newBroadcast(t, ways[2], event{name: "joins", script: func(s studio) []take { return []take{s.defaults().between(0, length)} }})
	startSite(t, []*broadcast{b})
	run, wait := testproc.SideBySide(t, -1)
	defer wait()
	run("send", b.send)
	for _, second := range []int{12, 16, 20, 23} {
		at := time.Duration(second) * time.Second
		d := demands{takes: b.takes, joinBy: at + maxFreeze, screen: true}
		run(fmt.Sprint("live at ", at), func(t *testing.T) {
			b.reach(t, at)
			d.expect(t, p.playHLS(t, b, b.playlist(), -1))
		})
		run(fmt.Sprint("recorded from ", at), func(t *testing.T) { d.expect(t, p.playHLS(t, b, b.recordedPlaylist(t), second)) })
	}
}

// players is the page interop/js/pages/matrix.js. Opening one for each player would take longer than the show.
type players struct{ testbrowser.Page }

func openPlayers(t *testing.T) players {
	p := players{testbrowser.Shared(t).Open(t, "matrix", nil)}
	p.Wait(t, "!!window.playMoQ", nil)
	return p
}

// playHLS starts at a second of the playlist; -1 = where hls.js likes.
func (p players) playHLS(t *testing.T, b *broadcast, url string, start int) []playback {
	return p.watch(t, b, fmt.Sprintf("playHLS(%q, %d)", url, start))
}

func (p players) playMoQ(t *testing.T, b *broadcast) []playback {
	return p.watch(t, b, fmt.Sprintf("playMoQ(%q, %q)", b.site.relay.URL("http")+b.name, b.site.relay.Fingerprint))
}

// watch plays until the last second of the show, an error, or the timeout. The judge says what is missing.
func (p players) watch(t *testing.T, b *broadcast, start string) []playback {
	var id int
	p.Evaluate(t, start, &id)
	defer p.Evaluate(t, fmt.Sprintf("players[%d].stop()", id), nil)
	last := b.takes[len(b.takes)-1]
	length := last[len(last)-1].due
	var got playback
	for deadline := time.Now().Add(2 * length); time.Now().Before(deadline) && got.errors == ""; time.Sleep(time.Second) {
		var seen struct {
			Rows   [][bars]byte
			Errors string
		}
		p.Evaluate(t, fmt.Sprintf("({ rows: players[%d].rows.slice(%d), errors: players[%[1]d].errors })", id, len(got.frames)), &seen)
		got.errors = seen.Errors
		for _, row := range seen.Rows {
			got.addFrame(row[:], 0)
		}
		if n := len(got.frames); n > 0 && got.frames[n-1].captured() >= length-time.Second {
			return []playback{got}
		}
	}
	var state string
	p.Evaluate(t, fmt.Sprintf(`(({ state, currentTime, duration, seeking, stats }) =>
		JSON.stringify({ state, currentTime, duration, seeking, stats }))(players[%d].element)`, id), &state)
	t.Log("the player has not reached the end:", state)
	return []playback{got}
}

// needLibav: without it GStreamer takes OpenH264, which puts B-frames in the wrong order.
func needLibav(t *testing.T) {
	if exec.CommandContext(t.Context(), testproc.Tool(t, "gst-launch-1.0"), "fakesrc", "num-buffers=0", "!", "fakesink", "avdec_h264").Run() != nil {
		testtool.Missing(t, "GStreamer's avdec_h264", "apt-get install gstreamer1.0-libav")
	}
}

// readGStreamer decodes with what playbin3 uses, and keeps the raw media with its running times.
func readGStreamer(t *testing.T, b *broadcast) []playback {
	const queue = "queue max-size-time=0 max-size-buffers=0"
	pipeline := "-q uridecodebin3 name=in uri=" + b.recordedPlaylist(t) +
		" in. ! videoconvert ! videoscale ! video/x-raw,format=I420,width=64,height=32 ! capssetter replace=true" +
		" caps=video/x-raw,format=I420,width=64,height=32,framerate=25/1 ! " + queue + " ! matroskamux name=out ! filesink location=raw.mkv"
	if slices.ContainsFunc(b.takes, func(k take) bool { return k.codec(false) != "" }) { // a branch without input never ends
		pipeline += " in. ! audioconvert ! audio/x-raw,format=S16LE,channels=1 ! " + queue + " ! out."
	}
	cmd := exec.Command(testproc.Tool(t, "gst-launch-1.0"), strings.Fields(pipeline)...)
	cmd.Dir = t.ArtifactDir()
	gst := testproc.Start(t, "GStreamer", cmd)
	gst.Succeed(t)
	p := decode(t, byTimestamps, filepath.Join(cmd.Dir, "raw.mkv"))
	p.errors += string(gst.Tail())
	return []playback{p}
}
