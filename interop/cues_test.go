//go:build interop

package interop

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"math"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// numberedFilm has 30 frames a second. Each shows its number in 16 stripes, the lowest bit first.
const numberedFilm = "-loglevel error -re -f lavfi -i color=size=16x2:rate=30,format=gray," +
	"geq=lum='255*mod(floor(N/pow(2,X)),2)' " +
	"-re -f lavfi -i sine=sample_rate=48000 -s 256x144 -sws_flags neighbor -pix_fmt yuv420p " +
	"-c:v libx264 -preset ultrafast -g 60 -c:a aac -ac 2 -output_ts_offset 5000 -f mpegts"

// frameTicks is the duration of one of its frames in MPEG-TS.
const frameTicks = 3000

// splicePoint is a cue, and the number of the frame at which it applies.
type splicePoint struct {
	section []byte
	frame   int64
}

// cueEncoder sends the numbered film to an ingest over SRT, until the test ends. The function that it returns announces
// a break 4 s ahead, as an encoder does, and returns where that begins and ends.
func cueEncoder(t *testing.T, ingest, name, bFrames string) (announce func() [2]splicePoint) {
	cfg := srt.DefaultConfig()
	cfg.StreamId = "publish:" + name
	patience := testproc.Timeout // the machine may be busy
	cfg.SendDropDelay, cfg.ConnectionTimeout, cfg.PeerIdleTimeout = patience, patience, patience
	conn, err := srt.Dial("srt", ingest, cfg)
	if err != nil {
		t.Fatal(err)
	}
	wanted, announced := make(chan struct{}, 1), make(chan [2]splicePoint, 1)
	inserter, first := testpack.NewInserter(conn), int64(-1)
	inserter.BeforeFrame = func(pts int64) {
		if first < 0 {
			first = pts
		}
		select {
		case <-wanted:
		default:
			return
		}
		const lead, length = 120, 44             // frames
		out := (pts-first)/frameTicks + lead | 1 // odd, so neither end is a key frame
		point := func(frame int64, c testpack.Cue) splicePoint {
			c.ID, c.PTS, c.Adjustment = uint32(out), first+frame*frameTicks, 12_345
			inserter.Cue(c.Section())
			return splicePoint{c.Section(), frame}
		}
		start := point(out, testpack.Cue{Out: true, Duration: 2 * length * frameTicks})
		announced <- [2]splicePoint{start, point(out+length, testpack.Cue{})}
	}
	film, filmIn := testproc.Pipe(t)
	ffmpeg := exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields(numberedFilm), "-bf", bFrames, "-")...)
	ffmpeg.Stdout = filmIn
	testproc.Start(t, "ffmpeg", ffmpeg)
	var sending sync.WaitGroup
	stopped := make(chan struct{})
	sending.Go(func() {
		defer close(stopped)
		if _, err := io.Copy(inserter, film); t.Context().Err() == nil {
			t.Errorf("the encoder has stopped: %v", err)
		}
	})
	t.Cleanup(func() {
		_ = film.Close() // only to end the copy
		_ = conn.Close() // as above
		sending.Wait()
	})
	_ = filmIn.Close() // ffmpeg has its own
	return func() (points [2]splicePoint) {
		wanted <- struct{}{}
		select {
		case points = <-announced:
		case <-stopped:
		}
		return points
	}
}

// firstPlaylist gets the first media playlist that a multivariant playlist names.
func firstPlaylist(t *testing.T, index string) (*hlscheck.Playlist, error) {
	get := getWith(http.DefaultClient)
	_, body := get(t.Context(), index)
	uris, err := hlscheck.Renditions(string(body))
	if err != nil {
		return nil, err
	}
	_, body = get(t.Context(), hlscheck.Resolve(index, uris[0]))
	return hlscheck.Parse(string(body))
}

// awaitSlidingWindow waits until the playlists of a broadcast have lost their first segments. Until then its audio can
// begin before its video, which Shaka Player gets wrong; see docs/reference/players.md.
func awaitSlidingWindow(t *testing.T, index string) {
	t.Helper()
	testproc.Eventually(t, "the window moves", func() error {
		audio, err := firstPlaylist(t, index)
		if err == nil && audio.Segments[0].Sequence == 1 {
			return testproc.ErrNotYet
		}
		return err
	})
}

// TestCuesReachPlayers: hls.js and Shaka Player report the start and the end of a break from an SRT encoder at their
// frames.
//
// It is not parallel, because its pages play in real time.
func TestCuesReachPlayers(t *testing.T) {
	const name, plain = "cam.hang", "plain.hang" // with and without B-frames
	b, r, ingest := testbrowser.Shared(t), hlsRelay(t), testproc.FreeAddr(t)
	testmedia.StartIngest(t, r, "--srt", ingest)
	startService(t, "moqmesh-archive", r, "--folder", t.TempDir(), "--record", name, "--retention-min-free", "1MB",
		"--auth-public", "**/.rewind/*")
	server := startService(t, "moqmesh-hls", r, "--auth-public", "**", "--auth-public", "**/.rewind/*")
	index := func(name string) string { return server.url + "/" + name + "/index.m3u8" }
	encoder, plainEncoder := cueEncoder(t, ingest, name, "2"), cueEncoder(t, ingest, plain, "0")
	r.AwaitAnnounced(t, name)
	r.AwaitAnnounced(t, plain)
	msf := map[string]string{"page": "shaka", "url": r.URL("https"), "http": r.URL("http"), "name": name,
		"version": "auto"}
	var recorded []splicePoint
	for _, player := range []struct {
		name     string
		announce func() [2]splicePoint
		query    map[string]string
	}{
		{"Shaka Player with MSF", encoder, msf},
		{"hls.js", encoder, map[string]string{"page": "hlsjs", "url": index(name)}},
		// It puts the decode time of a segment at its program date, so with B-frames it is early by their delay.
		{"Shaka Player with HLS", plainEncoder, map[string]string{"page": "shakahls", "url": index(plain)}},
	} {
		t.Run(player.name, func(t *testing.T) {
			if player.query["page"] == "shakahls" {
				awaitSlidingWindow(t, index(plain))
			}
			p := b.Open(t, "cues", player.query)
			awaitHLS(t, p, "window.shown?.length >= 10")
			points := player.announce()
			if player.query["page"] != "shakahls" {
				recorded = append(recorded, points[:]...)
			}
			// A player that begins behind the live edge can also pass the break of the player before.
			ours := fmt.Sprintf("window.cues().filter(c => [%q, %q].includes(c.section))",
				base64.StdEncoding.EncodeToString(points[0].section),
				base64.StdEncoding.EncodeToString(points[1].section))
			awaitHLS(t, p, ours+".length >= 2")
			var cues []struct {
				Section                []byte
				Time, ReachedAt, Frame float64
			}
			p.Evaluate(t, ours, &cues)
			for i, want := range points {
				got := cues[i]
				t.Logf("the cue for frame %d is reported at frame %.2f, %.0f ms after its time", want.frame, got.Frame,
					1000*(got.ReachedAt-got.Time))
				misplaced := math.Abs(got.Frame-float64(want.frame)) >= 0.5
				if !bytes.Equal(got.Section, want.section) || misplaced || got.ReachedAt < got.Time-0.001 {
					t.Errorf("cue %d is %+v, want %+v", i, got, want)
				}
			}
		})
	}
	testproc.Eventually(t, "the recording has the cues", func() error {
		audio, err := firstPlaylist(t, index(name+"/.rewind"))
		if err != nil {
			return err
		}
		var got, want []string
		for _, tag := range audio.DateRanges {
			got = append(got, tag["SCTE35-OUT"]+tag["SCTE35-IN"])
		}
		for _, point := range recorded {
			want = append(want, fmt.Sprintf("0x%X", point.section))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("it has %q, want %q", got, want)
		}
		return nil
	})
}
