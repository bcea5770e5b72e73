package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// encodedFilm encodes 8 s of film once, and returns commands that repeat them in real time, which takes hardly any CPU time.
func encodedFilm(t *testing.T) func(output ...string) *exec.Cmd {
	t.Helper()
	path := filepath.Join(t.TempDir(), "film.mp4")
	ffmpeg := func(args string, more ...string) *exec.Cmd {
		return exec.Command(tool(t, "ffmpeg"), append(strings.Fields("-loglevel error "+args), more...)...)
	}
	run(t, "ffmpeg", ffmpeg("-f lavfi -i testsrc2=size=640x360:rate=30 -f lavfi -i sine=sample_rate=48000 -t 8 "+
		"-c:v libx264 -preset ultrafast -crf 30 -g 60 -bf 2 -pix_fmt yuv420p -c:a aac -ac 2", path))
	return func(output ...string) *exec.Cmd {
		return ffmpeg("-re -stream_loop -1 -i", append([]string{path, "-c", "copy"}, output...)...)
	}
}

// tapDecoders notes in window.decoded the timestamps, in seconds, of what any player gives to WebCodecs. It runs in the page, then
// in its workers.
const tapDecoders = `{
	const channel = globalThis.tap = new BroadcastChannel("decoded"), inPage = "window" in globalThis;
	const note = ([kind, at]) => inPage ? window.decoded[kind].push(at) : channel.postMessage([kind, at]);
	if (inPage) {
		window.decoded = { video: [], audio: [] };
		channel.onmessage = ({ data }) => note(data);
	}
	for (const [kind, { prototype }] of [["video", VideoDecoder], ["audio", AudioDecoder]]) {
		const { decode } = prototype;
		prototype.decode = function (chunk) {
			note([kind, chunk.timestamp / 1e6]);
			return decode.call(this, chunk);
		};
	}
}
true`

// expectComplete demands that each page decodes 95 % of the video and the audio of 10 s of encodedFilm, without an error in its
// console. The first second, in which players catch up, does not count.
func expectComplete(t *testing.T, pages map[string]page) {
	t.Helper()
	for _, p := range pages {
		p.evaluate(t, tapDecoders, nil)
		p.evaluateInWorkers(t, tapDecoders)
	}
	for name, p := range pages {
		for kind, rate := range map[string]float64{"video": 30, "audio": 48000.0 / 1024} {
			times := "window.decoded." + kind
			p.wait(t, fmt.Sprintf("%s.at(-1) - %[1]s[0] > 11.2", times), nil)
			var n float64
			p.evaluate(t, fmt.Sprintf("new Set(%s.filter((at) => Math.abs(at - %[1]s[0] - 6) < 5)).size", times), &n)
			t.Logf("%s: %.0f %% of the %s", name, 10*n/rate, kind)
			if n < 0.95*10*rate {
				t.Errorf("%s: too little %s", name, kind)
			}
		}
		if found := regexp.MustCompile("(?m)^(error|uncaught): .*").FindString(p.console(t)); found != "" {
			t.Errorf("%s: %s", name, found)
		}
	}
}

// toFile starts a command whose output goes to a new file.
func toFile(t *testing.T, name string, cmd *exec.Cmd) (p *process, path string) {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd.Stdout = file
	return start(t, name, cmd), file.Name()
}

// groupTimes follows a track. The function that it returns lists the timestamps so far, in seconds, by group.
func groupTimes(t *testing.T, r *relay, name, track string) func() [][]float64 {
	t.Helper()
	_, path := toFile(t, "subscriber", r.ours(t, "subscribe", "--name", name, "--track", track, "--json", "--once"))
	return func() (groups [][]float64) {
		lines, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var f struct{ Frame, Timestamp, Timescale float64 }
		for d := json.NewDecoder(bytes.NewReader(lines)); d.Decode(&f) == nil; {
			if f.Frame == 0 || groups == nil {
				groups = append(groups, nil)
			}
			groups[len(groups)-1] = append(groups[len(groups)-1], f.Timestamp/f.Timescale)
		}
		if len(groups) < 3 {
			t.Errorf("%d groups of %s, want more", len(groups), track)
		}
		return groups
	}
}

// TestFilmInOtherPlayers: other people's programs play what "moqmesh publish --media" publishes. It is not parallel,
// since a player that starves drops frames.
func TestFilmInOtherPlayers(t *testing.T) {
	b, r, source := startBrowser(t), startRelay(t, relayConfig{}), encodedFilm(t)
	mp4, ts := unique("mp4")+".hang", unique("ts")+".hang"
	publishFilm(t, r, mp4, source("-f", "mp4", "-movflags", "empty_moov+default_base_moof", "-frag_duration", "1", "-"))
	publishFilm(t, r, ts, source("-f", "mpegts", "-"))
	r.awaitAnnounced(t, mp4)
	r.awaitAnnounced(t, ts)
	audio := groupTimes(t, r, ts, "audio")
	_, exported := toFile(t, "export", moq(t, r, "moqt", "", mp4, "export", "fmp4", "--max-age", "30s"))
	ffplay, sound := startFFplay(t, r, ts)

	t.Run("moq-watch", func(t *testing.T) {
		watch := func(name, catalog string) page {
			p := b.open(t, "watch", map[string]string{"url": r.url("http"), "name": name, "transport": "webtransport", "catalog-format": catalog})
			p.evaluate(t, `document.querySelector("moq-watch").muted = false`, nil)
			p.wait(t, "window.pictures > 5", nil)
			return p
		}
		expectComplete(t, map[string]page{"MP4": watch(mp4, "hang"), "MPEG-TS": watch(ts, "hang"), "MPEG-TS by MSF": watch(ts, "msf")})
		groups := audio()
		for i := 1; i < len(groups); i++ {
			if length := groups[i][0] - groups[i-1][0]; length < 0.5 {
				t.Errorf("an audio group of %.3f s", length)
			}
		}
	})
	t.Run("moq export", func(t *testing.T) {
		eventually(t, "moq export writes 6 s of H.264 and AAC", func() error {
			m, err := probe(t, exported)
			if err == nil && (m.video != "h264" || m.audio != "aac" || m.packets["video"] < 180 || m.packets["audio"] < 280) {
				err = fmt.Errorf("%w: %+v", errNotYet, m)
			}
			return err
		})
		decode := exec.CommandContext(t.Context(), tool(t, "ffmpeg"), "-v", "error", "-i", exported, "-frames:v", "150", "-f", "null", "-")
		if out, err := decode.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("ffmpeg: %v\n%s", err, out)
		}
	})
	t.Run("ffplay", func(t *testing.T) {
		ffplay.succeed(t)
		const second = 48000 * 2 * 2
		if pcm, err := os.ReadFile(sound); len(pcm)-bytes.Count(pcm, []byte{0}) < second {
			t.Errorf("%d bytes played, %v, want a second that is not silent:\n%s", len(pcm), err, ffplay.tail())
		}
	})
}

// startFFplay pipes a few seconds of a recording into ffplay, whose sound card is a file.
func startFFplay(t *testing.T, r *relay, name string) (p *process, sound string) {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	defer in.Close()
	sound = filepath.Join(t.TempDir(), "sound")
	subscribe, play := r.ours(t, "subscribe", "--name", name, "--media", "--count", "200"), exec.Command(tool(t, "ffplay"), "-v", "error", "-nodisp", "-autoexit", "-i", "-")
	subscribe.Stdout, play.Stdin, play.Env = in, out, append(play.Environ(), "SDL_AUDIODRIVER=disk", "SDL_DISKAUDIOFILE="+sound)
	start(t, "recorder", subscribe)
	return start(t, "ffplay", play), sound
}
