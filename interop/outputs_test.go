//go:build interop

package interop

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// foreignSource is another project's publisher of video and audio.
type foreignSource struct {
	name   string
	film   string // the format of its input
	flags  string // of aiomoqt's pub_media, up to the input; "" = moq import
	always bool   // also in the short form
}

var foreignSources = []foreignSource{
	{"legacy/annexb", "ts", "", true},
	{"legacy/described", "flv", "", false},
	{"legacy/hevc", "hevc.ts", "", false},
	{"msf/cmaf", "mp4", "--packaging cmaf --loop --mp4", true},
	{"msf/loc", "mp4", "--loop --mp4", true},
	{"msf/loc-timescale", "mp4", "--loc-bare --loc-timescale 90000 --audio-frames-per-group 10 --video-subgroups object --loop --mp4", false},
}

// outputFrames is how many frames each output has to have in a row, at 25 a second.
const outputFrames = 60

// tinyFilm encodes 4 s with a key frame each second, for a source. aiomoqt's has no B-frames.
func tinyFilm(t *testing.T, format string) string {
	file := filepath.Join(t.TempDir(), "film.mp4") // ffmpeg loses a key frame where it loops MPEG-TS
	codec := cmp.Or(map[string]string{"mp4": "libx264 -bf 0", "hevc.ts": "libx265 -x265-params log-level=none:open-gop=0"}[format], "libx264")
	testproc.Run(t, "ffmpeg", ffmpeg(t, "-f lavfi -i testsrc2=s=128x72 -f lavfi -i sine=r=32000 -t 4 -g 25 -c:a aac -c:v "+codec, file))
	return file
}

func ffmpeg(t *testing.T, options string, more ...string) *exec.Cmd {
	return exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields("-nostdin -v error "+options), more...)...)
}

func (s foreignSource) publish(t *testing.T, r *testrelay.Relay, name string) *testproc.Process {
	film, format := tinyFilm(t, s.film), strings.TrimPrefix(s.film, "hevc.")
	play := ffmpeg(t, "-re -stream_loop -1 -i", film, "-c", "copy", "-f", strings.Replace(format, "ts", "mpegts", 1), "-")
	if s.flags == "" {
		return testmedia.PipeInto(t, moq(t, r, "moqt", "", name, "import", format), play)
	}
	args := append([]string{"media_aiomoqt.py", "pub_media", r.URL("moqt"), "-N", name}, strings.Fields("-k --draft 18 -t 600 --pub-ns "+s.flags)...)
	publisher, _ := testproc.ToFile(t, "pub_media", python(t, append(args, film)...))
	return publisher
}

// expectPlayable demands that ffmpeg decodes video and audio without a complaint, and that the frames follow each other evenly.
func expectPlayable(t *testing.T, output, input string) {
	t.Helper()
	options := "-analyzeduration 500000 -i"
	if strings.HasSuffix(input, ".m3u8") {
		options = "-live_start_index 0 " + options
	}
	// Each track counts from its own start, since ffmpeg joins one live playlist after the other.
	const decode = "-vf setpts=PTS-STARTPTS -af asetpts=PTS-STARTPTS -vsync passthrough -enc_time_base:v 1:1000 -t 3.5 -f framecrc -"
	cmd := ffmpeg(t, options, append([]string{input}, strings.Fields(decode)...)...)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	var times []int
	uneven := 0
	for line := range strings.Lines(string(out)) {
		var dts, pts int
		if _, err := fmt.Sscanf(line, "0, %d, %d,", &dts, &pts); err == nil {
			if n := len(times); n > 0 && (pts-times[n-1] < 39 || pts-times[n-1] > 41) {
				uneven++
			}
			times = append(times, pts)
		}
	}
	const loops = 1 // where the film begins again
	if audio := strings.Count(string(out), "\n1,"); err != nil || complaints.Len() > 0 || len(times) < outputFrames || audio < outputFrames || uneven > loops {
		t.Errorf("%s: %v, %d packets of audio, frames at %v\n%s", output, err, audio, times, &complaints)
	}
}

// TestOutputsOfOthers: broadcasts in other catalogs and containers reach every output. It does not run beside the browsers,
// since a starved ffmpeg falls out of the live window.
func TestOutputsOfOthers(t *testing.T) {
	for _, s := range foreignSources {
		if s.always || testtool.Long {
			t.Run(s.name, func(t *testing.T) {
				t.Parallel()
				s.check(t)
			})
		}
	}
}

func (s foreignSource) check(t *testing.T) {
	const name = "cam.hang"
	r, dir, rtmp := hlsRelay(t), t.TempDir(), testproc.FreeAddr(t)
	key, sign := hlsKey(t)
	jwt := sign("", time.Hour, "**", "**/.rewind/*")
	testmedia.StartIngest(t, r, "--rtmp", rtmp)
	archive := startService(t, "moqmesh-archive", r, "--folder", filepath.Join(dir, "archive"), "--record", name, "--retention-min-free", "1MB",
		"--auth-key", key, "--push", name+"=rtmp://"+rtmp+"/live/copy.hang")
	hls := startService(t, "moqmesh-hls", r, "--auth-key", key, "--archive-url", archive.url).url + "/t/" + jwt + "/" + name
	publisher := s.publish(t, r, name)
	run := testmedia.AwaitReplay(t, r, name)
	record := func(name, file string) *testproc.Process {
		return testproc.Start(t, file, r.Ours(t, "subscribe", "--name", name, "--media", "--count", "260", "-o", filepath.Join(dir, file)))
	}
	files := map[string]*testproc.Process{"live.mp4": record(name, "live.mp4"), "replay.mp4": record(run, "replay.mp4"), "restream.mp4": record("copy.hang", "restream.mp4")}
	get := func(url string) (body []byte) {
		testproc.Eventually(t, "an answer", func() error {
			var status int
			if status, body = getWith(http.DefaultClient)(t.Context(), url); status != http.StatusOK {
				return fmt.Errorf("status %d: %s", status, body)
			}
			return nil
		})
		return body
	}
	get(hls + "/index.m3u8")
	expectPlayable(t, "live HLS", hls+"/index.m3u8")
	for file, p := range files {
		p.Succeed(t)
		expectPlayable(t, file, filepath.Join(dir, file))
	}
	publisher.Stop()
	recording := hls + "/.rewind/index.m3u8"
	get(recording)
	expectPlayable(t, "recorded HLS", recording)
	clip := filepath.Join(dir, "clip.mp4")
	if err := os.WriteFile(clip, get(archive.url+"/clip/"+name+"?jwt="+jwt), 0o600); err != nil {
		t.Fatal(err)
	}
	expectPlayable(t, "clip", clip)
}

// TestAiomoqtRecordsOurBroadcast: its sub_media finds the init segments in our MSF catalog.
func TestAiomoqtRecordsOurBroadcast(t *testing.T) {
	t.Parallel()
	r, dir := hlsRelay(t), t.TempDir()
	testmedia.Publish(t, r, "cam.hang", ffmpeg(t, "-re -stream_loop -1 -i", tinyFilm(t, "mp4"), "-c", "copy", "-f", "mpegts", "-"))
	r.AwaitAnnounced(t, "cam.hang")
	testproc.Run(t, "sub_media", python(t, "media_aiomoqt.py", "sub_media", r.URL("moqt"), "-k", "-N", "cam.hang", "--draft", "18", "-t", "5", "--out", dir))
	for _, track := range []string{"video", "audio"} {
		out := testproc.Run(t, "ffmpeg", ffmpeg(t, "-i", filepath.Join(dir, track+".mp4"), "-f", "framecrc", "-"))
		if n := bytes.Count(out, []byte("\n0,")); n < 25 {
			t.Errorf("%d frames of %s", n, track)
		}
	}
}
