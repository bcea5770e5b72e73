package media

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/codecs"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// collector is a sink that keeps everything.
type collector struct {
	tracks  []*Track // as listed last
	lists   int
	samples map[*Track][]Sample
	skipped []error
}

func (c *collector) Tracks(all []*Track) error {
	c.tracks = all
	c.lists++
	return nil
}

func (c *collector) Sample(t *Track, s Sample) error {
	if c.samples == nil {
		c.samples = make(map[*Track][]Sample)
	}
	c.samples[t] = append(c.samples[t], s)
	return nil
}

func (c *collector) Skip(reason error) { c.skipped = append(c.skipped, reason) }

func collect(t testing.TB, in []byte) *collector {
	t.Helper()
	c := new(collector)
	if err := Read(bytes.NewReader(in), c); err != nil {
		t.Fatal(err)
	}
	return c
}

// ffmpeg runs in a new folder, which it returns. One run can write many files.
func ffmpeg(t testing.TB, args string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testtool.Find(t, "ffmpeg", "apt-get install ffmpeg"), strings.Fields("-v error "+args)...)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("ffmpeg: %v\n%s", err, out)
	}
	return cmd.Dir
}

const (
	inputs = "-f lavfi -i testsrc2=size=64x48:rate=10:d=1 -f lavfi -i sine=sample_rate=48000:d=1 "
	x264   = " -c:v libx264 -g 5 -bf 2 -c:a aac -b:a 16k "
)

func load(t testing.TB, dir, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestReadAgreesWithFFprobe: the same samples, key frames and presentation times, in every layout of a file.
func TestReadAgreesWithFFprobe(t *testing.T) {
	testtool.Slow(t)
	files := map[string]string{
		"plain.mp4":             x264,
		"no-edit-list.mp4":      x264 + "-use_editlist 0 -movflags faststart",
		"late-audio.mp4":        x264 + "-af asetpts=PTS+0.5/TB",
		"timecode.mp4":          x264 + "-timecode 01:00:00:00",
		"quicktime.mov":         x264,
		"samples-in-moov.mp4":   x264 + "-movflags frag_keyframe",
		"absolute-offsets.mp4":  x264 + "-bf 0 -movflags frag_keyframe+empty_moov",
		"implicit-offsets.mp4":  x264 + "-bf 0 -movflags frag_keyframe+empty_moov+omit_tfhd_offset",
		"first-sample-flag.mp4": "-c:v libvpx-vp9 -g 5 -c:a libopus -movflags frag_keyframe+empty_moov",
		"slices.ts":             x264 + "-s 320x180 -x264-params slice-max-mbs=2",
		"two-renditions.ts":     "-map 0 -map 0 -map 1" + x264 + "-s:v:1 32x24",
		"hevc-opus.ts":          "-c:v libx265 -x265-params log-level=error -c:a libopus",
	}
	args := inputs
	for name, options := range files {
		args += options + " " + name + " "
	}
	dir := ffmpeg(t, args)
	for name := range files {
		t.Run(name, func(t *testing.T) {
			out, err := exec.CommandContext(t.Context(), testtool.Find(t, "ffprobe", "apt-get install ffmpeg"), "-v", "error", "-show_packets", "-of", "json", filepath.Join(dir, name)).Output()
			if err != nil {
				t.Fatal(err)
			}
			var probed struct {
				Packets []struct {
					Kind   string  `json:"codec_type"`
					Stream int     `json:"stream_index"`
					PTS    float64 `json:"pts_time,string"`
					Flags  string
				}
			}
			if err := json.Unmarshal(out, &probed); err != nil {
				t.Fatal(err)
			}
			c := collect(t, load(t, dir, name))
			for _, want := range probed.Packets {
				if want.Kind == "data" {
					continue
				}
				if want.Stream >= len(c.tracks) || len(c.samples[c.tracks[want.Stream]]) == 0 {
					t.Fatalf("%+v is missing", want)
				}
				track := c.tracks[want.Stream]
				got := c.samples[track][0]
				c.samples[track] = c.samples[track][1:]
				if pts := track.Time(got.PTS).Seconds(); math.Abs(pts-want.PTS) > 0.002 || got.Key != (want.Flags[0] == 'K') {
					t.Fatalf("PTS %v, key %v, want %+v", pts, got.Key, want)
				}
			}
		})
	}
}

// TestReadReportsSkippedTracks: neither DTS nor ALAC is carried.
func TestReadReportsSkippedTracks(t *testing.T) {
	dir := ffmpeg(t, inputs+"-c:v libx264 -c:a dca -strict -2 a.ts -c:v libx264 -c:a alac a.mp4")
	for _, name := range []string{"a.ts", "a.mp4"} {
		if c := collect(t, load(t, dir, name)); len(c.tracks) != 1 || len(c.skipped) != 1 {
			t.Errorf("%s: %d tracks, skipped %v, want one of each", name, len(c.tracks), c.skipped)
		}
	}
}

// TestReadTSChanges: a stream is joined in the middle of a packet, and its encoder restarts with other formats.
func TestReadTSChanges(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"a.ts"+x264+"-s 32x24 -ar 44100 -mpegts_start_pid 300 b.ts"+x264+"-s 32x24 -ar 44100 c.ts")
	for _, second := range []string{"b.ts", "c.ts"} {
		c := collect(t, slices.Concat(load(t, dir, "a.ts")[100:], load(t, dir, second)))
		if len(c.tracks) != 2 || c.tracks[0].Width != 32 || c.tracks[1].SampleRate != 44100 || len(c.samples[c.tracks[0]]) != 10 {
			t.Errorf("%s: the last of %d lists has %d tracks, want 10 frames of 32x24 and 44.1 kHz", second, c.lists, len(c.tracks))
		}
	}
}

// The parameter sets of H.264 at 64x48.
var (
	testSPS = []byte("\x67\x42\xc0\x0a\xda\x11\xe4")
	testPPS = []byte("\x68\xce\x0f\xc8")
)

func keyFrame(size int) [][]byte { return [][]byte{testSPS, testPPS, bytes.Repeat([]byte{0x65}, size)} }

// transportStream has key frames of a size.
func transportStream(t testing.TB, frames, size int) []byte {
	t.Helper()
	var b bytes.Buffer
	track := &mpegts.Track{Codec: new(codecs.H264)}
	w := &mpegts.Writer{W: &b, Tracks: []*mpegts.Track{track}}
	if err := w.Initialize(); err != nil {
		t.Fatal(err)
	}
	for i := range int64(frames) {
		if err := w.WriteH264(track, i*3000, i*3000, keyFrame(size)); err != nil {
			t.Fatal(err)
		}
	}
	return b.Bytes()
}

// TestReadLarge: frames of 3 MB, ten times a key frame in HD, and ten times the usual three renditions.
func TestReadLarge(t *testing.T) {
	dir := ffmpeg(t, inputs+"-f lavfi -i color=gray:size=1920x1080:rate=10:d=0.2,noise=alls=100:allf=t "+
		"-map 2 -map 1 -c:v libx264 -preset ultrafast -qp 0 -c:a aac -flags +global_header -f tee a.ts|a.mp4|[movflags=frag_keyframe+empty_moov]b.mp4 "+
		strings.Repeat("-map 0 ", 30)+x264+"-preset ultrafast many.ts")
	for _, name := range []string{"a.ts", "a.mp4", "b.mp4"} {
		frames := groups(t, publish(t, bytes.NewReader(load(t, dir, name))), "video")[1]
		if len(frames) != 2 || len(frames[0]) < 3e6 {
			t.Errorf("%s: %d frames, want 2 of 3 MB", name, len(frames))
		}
	}
	b := publish(t, bytes.NewReader(load(t, dir, "many.ts")))
	for _, name := range []string{"video", "video2", "video30"} {
		if g := groups(t, b, name); len(g[1]) != 5 || len(g[2]) != 5 {
			t.Errorf("%s: groups 1 and 2 have %d and %d frames, want 5", name, len(g[1]), len(g[2]))
		}
	}
}

// discard is a sink that keeps nothing.
type discard struct{}

func (discard) Tracks([]*Track) error       { return nil }
func (discard) Sample(*Track, Sample) error { return nil }

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// TestReadFalseSizes: no size or count in an MP4 decides how much is allocated.
func TestReadFalseSizes(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"a.mp4"+x264+"-movflags frag_keyframe+empty_moov b.mp4")
	for name, boxes := range map[string]string{"a.mp4": "moov mdat elst stsd avcC esds stts ctts stss stsc stsz stco", "b.mp4": "moov trex moof tfhd trun mdat"} {
		file := load(t, dir, name)
		for box := range strings.FieldsSeq(boxes) {
			for field := -4; field < 24; field += 4 {
				for _, size := range []uint32{5_000_000, math.MaxUint32} {
					b := bytes.Clone(file)
					binary.BigEndian.PutUint32(b[bytes.Index(b, []byte(box))+field:], size)
					if n := allocated(func() { _ = Read(bytes.NewReader(b), discard{}) }); n > 2<<20 {
						t.Fatalf("%s with %d at %s%+d: %d bytes allocated for a file of %d", name, size, box, field, n, len(b))
					}
				}
			}
		}
	}
}

// TestReadEndlessPES: a frame that never ends is an error before it has filled the memory.
func TestReadEndlessPES(t *testing.T) {
	start := transportStream(t, 1, 100_000)[:100*tsPacket]
	parts := []io.Reader{bytes.NewReader(start)}
	for range 20_000 { // 60 MB, with continuity counters that fit
		parts = append(parts, bytes.NewReader(start[len(start)-16*tsPacket:]))
	}
	if err := Read(io.MultiReader(parts...), discard{}); err == nil {
		t.Error("no error")
	}
}

// TestReadTSLoss: a lost packet costs its frame, a repeated one or garbage between two costs nothing.
func TestReadTSLoss(t *testing.T) {
	b := transportStream(t, 3, 2000)
	const at = 5 * tsPacket
	for name, tc := range map[string]struct {
		in   []byte
		want int
	}{
		"lost":     {slices.Concat(b[:at], b[at+tsPacket:]), 2},
		"repeated": {slices.Concat(b[:at], b[at-tsPacket:]), 3},
		"garbage":  {slices.Concat(b[:at], []byte("noise"), b[at:]), 3},
	} {
		c := collect(t, tc.in)
		if got := c.samples[c.tracks[0]]; len(got) != tc.want || len(got[0].Payload) != 3*4+len(testSPS)+len(testPPS)+2000 {
			t.Errorf("%s: %d frames, want %d whole ones", name, len(got), tc.want)
		}
	}
}

// TestReadDelay: a sample says how long it has waited for the rest of its fragment or PES packet.
func TestReadDelay(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"a.ts"+x264+"-movflags frag_keyframe+empty_moov a.mp4")
	for _, name := range []string{"a.ts", "a.mp4"} {
		var root hangRoot
		if err := json.Unmarshal(catalog(t, publish(t, bytes.NewReader(load(t, dir, name)))), &root); err != nil {
			t.Fatal(err)
		}
		if got := time.Duration(root.Audio.Renditions["audio"].Jitter) * time.Millisecond; got < 300*time.Millisecond || got > time.Second {
			t.Errorf("%s: the audio has a jitter of %v, want the length of a burst", name, got)
		}
	}
}

// TestSampleTableOfLargeFile: beyond 4 GB, offsets have 64 bits.
func TestSampleTableOfLargeFile(t *testing.T) {
	table := func(name string, words ...uint32) []byte {
		b, _ := binary.Append(make([]byte, 4), binary.BigEndian, words)
		return box(name, b)
	}
	s := newSampleTable(&mp4Track{stbl: slices.Concat(table("stts", 1, 4, 40), table("stsz", 100, 4), table("stsc", 1, 1, 2, 1), table("co64", 2, 0, 8, 10, 0))})
	for _, want := range []int64{8, 108, 10 << 32, 10<<32 + 100} {
		if _, err := s.next(func(offset, size int64) ([]byte, error) {
			if offset != want || size != 100 {
				t.Errorf("%d bytes at %d, want 100 at %d", size, offset, want)
			}
			return nil, nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}
