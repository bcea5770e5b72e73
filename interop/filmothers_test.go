//go:build interop

package interop

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestFilmInOtherPlayers: other people's programs play what "moqmesh publish --media" publishes. It is not parallel,
// since a player that starves drops frames.
func TestFilmInOtherPlayers(t *testing.T) {
	b, r, source := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testmedia.LoopedSource(t)
	mp4, ts := testproc.Unique("mp4")+".hang", testproc.Unique("ts")+".hang"
	testmedia.Publish(t, r, mp4, source("-f", "mp4", "-movflags", "empty_moov+default_base_moof", "-frag_duration", "1", "-"))
	testmedia.Publish(t, r, ts, source("-f", "mpegts", "-"))
	r.AwaitAnnounced(t, mp4)
	r.AwaitAnnounced(t, ts)
	audio := testmedia.GroupTimes(t, r, ts, "audio")
	_, exported := testproc.ToFile(t, "export", moq(t, r, "moqt", "", mp4, "export", "fmp4", "--max-age", "30s"))
	ffplay, sound := startFFplay(t, r, ts)

	t.Run("moq-watch", func(t *testing.T) {
		watch := func(name, catalog string) testbrowser.Page {
			p := b.Open(t, "watch", map[string]string{"url": r.URL("http"), "name": name, "transport": "webtransport", "catalog-format": catalog})
			p.Evaluate(t, `document.querySelector("moq-watch").muted = false`, nil)
			p.Wait(t, "window.pictures > 5", nil)
			return p
		}
		testmedia.ExpectComplete(t, map[string]testbrowser.Page{"MP4": watch(mp4, "hang"), "MPEG-TS": watch(ts, "hang"), "MPEG-TS by MSF": watch(ts, "msf")})
		groups := audio()
		for i := 1; i < len(groups); i++ {
			if length := groups[i][0] - groups[i-1][0]; length < 0.5 {
				t.Errorf("an audio group of %.3f s", length)
			}
		}
	})
	t.Run("moq export", func(t *testing.T) {
		testproc.Eventually(t, "moq export writes 6 s of H.264 and AAC", func() error {
			m, err := testmedia.Probe(t, exported)
			if err == nil && (m.Video != "h264" || m.Audio != "aac" || m.Packets["video"] < 180 || m.Packets["audio"] < 280) {
				err = fmt.Errorf("%w: %+v", testproc.ErrNotYet, m)
			}
			return err
		})
		decode := exec.CommandContext(t.Context(), testproc.Tool(t, "ffmpeg"), "-v", "error", "-i", exported, "-frames:v", "150", "-f", "null", "-")
		if out, err := decode.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("ffmpeg: %v\n%s", err, out)
		}
	})
	t.Run("ffplay", func(t *testing.T) {
		ffplay.Succeed(t)
		const second = 48000 * 2 * 2
		if pcm, err := os.ReadFile(sound); len(pcm)-bytes.Count(pcm, []byte{0}) < second {
			t.Errorf("%d bytes played, %v, want a second that is not silent:\n%s", len(pcm), err, ffplay.Tail())
		}
	})
}

// startFFplay pipes a few seconds of a recording into ffplay, whose sound card is a file.
func startFFplay(t *testing.T, r *testrelay.Relay, name string) (p *testproc.Process, sound string) {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	defer in.Close()
	sound = filepath.Join(t.TempDir(), "sound")
	subscribe, play := r.Ours(t, "subscribe", "--name", name, "--media", "--count", "200"), exec.Command(testproc.Tool(t, "ffplay"), "-v", "error", "-nodisp", "-autoexit", "-i", "-")
	subscribe.Stdout, play.Stdin, play.Env = in, out, append(play.Environ(), "SDL_AUDIODRIVER=disk", "SDL_DISKAUDIOFILE="+sound)
	testproc.Start(t, "recorder", subscribe)
	return testproc.Start(t, "ffplay", play), sound
}
