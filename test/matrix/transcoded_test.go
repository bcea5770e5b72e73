//go:build e2e

package matrix

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// step is the worker's only one.
const step = "32p"

var transcodedReaders = []reader{
	{output: live, name: "ffmpeg", read: readTranscodedLive},
	{output: liveHLS, name: "ffmpeg", read: readTranscodedHLS},
	{output: recordedHLS, name: "ffmpeg", read: readCaptionedRecording},
	{output: restream, name: "ffmpeg", read: readTranscodedRestream},
}

// TestTranscoded judges what a real worker makes of a show with captions. Each event comes over WHIP, whose Opus becomes AAC, and
// over one of the other ways in, which have B-frames. It needs an idle machine, since a worker that lacks CPU skips groups.
func TestTranscoded(t *testing.T) {
	testtool.LongOnly(t)
	whip := wayNamed("WHIP")
	others := slices.DeleteFunc(slices.Clone(ways), func(w way) bool { return w.webRTC })
	for n, some := range slices.Collect(slices.Chunk(events, 3)) {
		t.Run(fmt.Sprint("round ", n), func(t *testing.T) {
			var all []*broadcast
			for i, e := range some {
				all = append(all, newTranscoded(t, whip, e), newTranscoded(t, others[(i+n+2)%len(others)], e))
			}
			play(t, all, transcodedReaders)
		})
	}
	t.Run("unused numbers", func(t *testing.T) {
		play(t, []*broadcast{newTranscoded(t, sparseWay(0), events[0]), newTranscoded(t, sparseWay(1), events[0])}, transcodedReaders)
	})
	t.Run("cues and tags", func(t *testing.T) { // above, the takeover comes over ways in that have none
		play(t, []*broadcast{newTranscoded(t, wayNamed("SRT"), eventNamed("takeover"))}, transcodedReaders)
	})
}

// newTranscoded adds captions to each frame: before the slices, and in every other frame after them, where OBS puts them. H.264
// also gets user data that makes its bitrate worth reducing. H.265 needs a rendition at any bitrate.
func newTranscoded(t *testing.T, w way, e event) *broadcast {
	const prefixSEI, suffixSEI = "\x4e\x01", "\x50\x01" // of H.265
	b := newBroadcast(t, w, e)
	b.transcoded = true
	ballast := slices.Concat([]byte{6, 5, 0xff, 245}, bytes.Repeat([]byte{'x'}, 500), []byte{0x80})
	for _, k := range b.takes {
		for i, p := range k {
			if !p.video {
				continue
			}
			units, captions, after := slices.Clone(p.units), p.label.captions(), p.label.number%2
			if k.isHEVC() {
				captions = append([]byte([]string{prefixSEI, suffixSEI}[after]), captions[1:]...)
			} else {
				units = slices.Insert(units, len(units)-1, ballast)
			}
			k[i].units = slices.Insert(units, len(units)-1+after, captions)
		}
	}
	return b
}

// captions returns an SEI unit that starts captions on CC1, and has the frame's number in the second field.
func (l label) captions() []byte {
	return testmedia.CaptionSEI(0, testmedia.PopOn(0, ""), []byte{0x40 + byte(l.number>>6), 0x40 + byte(l.number&63)})
}

// expectCaptions demands that a file without B-frames has the captions of the frames that it shows, in their order.
func expectCaptions(t *testing.T, file string, shown []frame) {
	t.Helper()
	data, err := os.ReadFile(file)
	must(t, err)
	const mark, pairsAt, pairsEnd = "GA94\x03", 2, 8
	got := bytes.Split(data, []byte(mark))[1:]
	if !slices.EqualFunc(got, shown, func(got []byte, f frame) bool {
		_, want, _ := bytes.Cut(f.captions(), []byte(mark))
		return bytes.Equal(got[pairsAt:pairsEnd], want[pairsAt:pairsEnd])
	}) {
		t.Errorf("the %d captions are not those of the %d frames", len(got), len(shown))
	}
}

// awaitIndex waits until a multivariant playlist has some texts.
func awaitIndex(t *testing.T, url string, texts ...string) {
	testproc.Eventually(t, fmt.Sprintf("%s has %q", url, texts), func() error {
		if _, body := get(t.Context(), url); slices.ContainsFunc(texts, func(text string) bool { return !bytes.Contains(body, []byte(text)) }) {
			return fmt.Errorf("the server answers %s", body)
		}
		return nil
	})
}

const declaredCaptions = `INSTREAM-ID="CC1"`

func readTranscodedHLS(t *testing.T, b *broadcast) []playback {
	want := []string{"/" + step + "/", declaredCaptions}
	if b.getsAAC() && b.event.name != "audio starts" {
		want = append(want, "/aac/")
	}
	awaitIndex(t, b.livePlaylist(t), want...)
	files, dates := followHLS(t, b.playlist())
	video := files[len(files)-1]
	p := decode(t, byTimestamps, files[0], "-i", video)
	expectCaptions(t, video, p.frames)
	return []playback{dates.mark(t, p)}
}

func readCaptionedRecording(t *testing.T, b *broadcast) []playback {
	index := b.recordedPlaylist(t)
	if _, body := get(t.Context(), index); !strings.Contains(string(body), declaredCaptions) || strings.Contains(string(body), "/"+step+"/") {
		t.Errorf("want captions, and nothing transcoded:\n%s", body)
	}
	return readRecordedHLS(t, b)
}

// readTranscodedLive records the worker's own broadcast.
func readTranscodedLive(t *testing.T, b *broadcast) []playback {
	if b.restarts() || b.event.name == "new format" {
		testtool.NotApplicable(t, "moqmesh subscribe exits when the worker's track ends before there is another")
	}
	b.reach(t, 3*time.Second)
	file := filepath.Join(t.ArtifactDir(), "live.mp4")
	p := testproc.Start(t, "subscribe", b.site.relay.Ours(t, "subscribe", "--name", transcoded.Path(b.name), "--media", "-o", file))
	b.awaitRecording(t)
	testproc.Terminate(t, p) // it would wait for another worker
	b.addLog(p.Tail())
	got := decode(t, endToEnd, file)
	expectCaptions(t, file, got.frames)
	return []playback{got}
}

func readTranscodedRestream(t *testing.T, b *broadcast) []playback {
	if b.takes[0].isHEVC() {
		testtool.NotApplicable(t, "a restream has the source's video, and this platform takes only H.264")
	}
	return readRestream(t, b)
}

// restartLoss is how much of a rendition may be missing when the worker has to start another encoder.
const restartLoss = 2*keyInterval + audioEdge

func (b *broadcast) relaxForTranscoding(t *testing.T, d *demands, output string) {
	restarts := len(b.takes) - 1
	if b.event.name == "new format" {
		restarts = 1
	}
	if output == live || output == liveHLS {
		d.skip = time.Duration(restarts) * restartLoss
	}
	if restarts > 0 && b.getsAAC() && output != recordedHLS {
		d.restart = restartLoss
	}
	if output == live && !b.getsAAC() { // the audio is in the source's broadcast
		d.audioBy = showTime
	}
	if b.busyMachine && output != recordedHLS && output != clip {
		b.relaxForBusyWorker(t, d)
	}
}

// relaxForBusyWorker leaves a worker time to start its encoders, and excuses the groups that it says it has skipped.
func (b *broadcast) relaxForBusyWorker(t *testing.T, d *demands) {
	d.joinBy, d.audioBy = 2*eventTime, max(d.audioBy, 2*eventTime)
	if strings.Contains(d.log, "groups skipped") {
		skipped := b.site.skippedGroups(t)
		t.Logf("the worker has skipped %d groups", skipped)
		d.skip, d.audioBy = d.skip+time.Duration(skipped)*keyInterval, showTime
	}
}

func (s *site) skippedGroups(t *testing.T) (n int) {
	_, page := get(t.Context(), s.fleet.Transcoder.InternalURL("/metrics"))
	_, figure, _ := bytes.Cut(page, []byte("\nmoqmesh_transcode_skipped_groups_total "))
	_, err := fmt.Sscan(string(figure), &n)
	must(t, err)
	return n
}
