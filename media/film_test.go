package media

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// film makes two seconds of picture and sound.
func film(t *testing.T, name string, options ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	args := []string{"-loglevel", "error", "-f", "lavfi", "-i", "testsrc2=size=320x180:rate=30", "-f", "lavfi", "-i", "sine=sample_rate=48000", "-t", "2",
		"-c:v", "libx264", "-preset", "veryfast", "-g", "30", "-bf", "2", "-pix_fmt", "yuv420p", "-c:a", "aac", "-ac", "2"}
	if out, err := exec.CommandContext(t.Context(), testtool.Find(t, "ffmpeg", "apt-get install ffmpeg"), append(append(args, options...), path)...).CombinedOutput(); err != nil {
		t.Fatalf("ffmpeg: %v\n%s", err, out)
	}
	return path
}

// publishing is a sink that publishes at the pace of the samples, without waiting for it.
type publishing struct {
	*Writer
	now time.Time
}

func (p *publishing) Tracks(all []*Track) error { return p.Writer.Tracks(p.now, all) }

func (p *publishing) Sample(t *Track, s Sample) error {
	p.now = p.now.Add(time.Millisecond)
	return p.Writer.Sample(p.now, t, s)
}

// publish reads a film into a broadcast.
func publish(t testing.TB, in io.Reader) *moq.Broadcast {
	t.Helper()
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := NewWriter(b)
	if err != nil {
		t.Fatal(err)
	}
	if err := Read(in, &publishing{w, time.Unix(1_800_000_000, 0)}); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b
}

// groups reads all frames of a track, by group.
func groups(t testing.TB, b *moq.Broadcast, name string) map[uint64][][]byte {
	t.Helper()
	s, err := b.Subscribe(moq.TrackKey{Name: name}, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	all := make(map[uint64][][]byte)
	for {
		g, ok, err := s.NextGroup(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		if !ok {
			return all
		}
		for f, ok, err := g.ReadFrame(context.Background()); ok; f, ok, err = g.ReadFrame(context.Background()) {
			if err != nil {
				t.Fatal(err)
			}
			all[g.Sequence()] = append(all[g.Sequence()], bytes.Clone(f.Payload))
		}
	}
}

// TestFilmThrough: whatever a film comes in, all of its pictures and sound are published, in groups that begin together, and
// recorded again.
func TestFilmThrough(t *testing.T) {
	for name, path := range map[string]string{
		"fragments of a sample": film(t, "a.mp4", "-movflags", "empty_moov+default_base_moof", "-frag_duration", "1"),
		"a fragment a frame":    film(t, "b.mp4", "-movflags", "empty_moov+default_base_moof+frag_every_frame"),
		"one piece":             film(t, "c.mp4"),
		"transport stream":      film(t, "d.ts"),
	} {
		t.Run(name, func(t *testing.T) {
			in, err := os.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()
			b := publish(t, in)
			var catalog []byte
			for _, g := range groups(t, b, HangCatalog) { // the newest alone is kept
				catalog = g[0]
			}
			inits, err := Playable(catalog)
			if err != nil || len(inits) != 2 {
				t.Fatalf("%d tracks, %v, want picture and sound", len(inits), err)
			}
			var out bytes.Buffer
			r, err := NewRecorder(&out, inits)
			if err != nil {
				t.Fatal(err)
			}
			video, audio := groups(t, b, "video"), groups(t, b, "audio")
			if len(video) != 2 || len(audio) != 2 {
				t.Errorf("%d groups of pictures and %d of sound, want 2 of each", len(video), len(audio))
			}
			now := time.Unix(1_800_000_000, 0)
			for _, track := range []string{"video", "audio"} {
				frames := map[string]map[uint64][][]byte{"video": video, "audio": audio}[track]
				for n := range uint64(len(frames) + 1) {
					for _, f := range frames[n] {
						if err := r.Add(now, track, f); err != nil {
							t.Fatal(err)
						}
					}
				}
				if err := r.End(now, track); err != nil {
					t.Fatal(err)
				}
			}
			judge(t, out.Bytes())
		})
	}
}

// judge lets ffprobe count what a recording has, and look at its times.
func judge(t *testing.T, recording []byte) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "out.mp4")
	if err := os.WriteFile(path, recording, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), testtool.Find(t, "ffprobe", "apt-get install ffmpeg"), "-v", "error", "-show_packets", "-of", "json", path).CombinedOutput()
	if err != nil {
		t.Fatalf("ffprobe: %v\n%s", err, out)
	}
	var probed struct {
		Packets []struct {
			Kind string `json:"codec_type"`
			DTS  int64
		}
	}
	if err := json.Unmarshal(out, &probed); err != nil {
		t.Fatalf("ffprobe: %v\n%s", err, out)
	}
	times := make(map[string][]int64)
	for _, p := range probed.Packets {
		times[p.Kind] = append(times[p.Kind], p.DTS)
	}
	if v, a := len(times["video"]), len(times["audio"]); v != 60 || a < 90 {
		t.Errorf("%d pictures and %d packets of sound recorded, want 60 and 94", v, a)
	}
	for kind, list := range times {
		if !slices.IsSorted(list) || len(slices.Compact(slices.Clone(list))) != len(list) {
			t.Errorf("%s: decode times do not rise: %v", kind, list)
		}
	}
}

// TestReadRefuses: what is no film says so, and a pipe cannot be read from its end.
func TestReadRefuses(t *testing.T) {
	whole, err := os.ReadFile(film(t, "c.mp4"))
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		in   []byte
		want error
	}{
		"text":                  {[]byte("hello\nworld\n"), ErrFormat},
		"an MP4 in one piece":   {whole, ErrNotFragmented},
		"nothing":               {nil, io.EOF},
		"an MP4 that is cut":    {whole[:20], io.ErrUnexpectedEOF},
		"a box of a great size": {[]byte("\x00\x00\x00\x08ftyp\x7f\xff\xff\xffmoov"), nil},
	} {
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		w, err := NewWriter(b)
		if err != nil {
			t.Fatal(err)
		}
		err = Read(io.MultiReader(bytes.NewReader(tc.in)), &publishing{w, time.Unix(0, 0)})
		if err == nil || tc.want != nil && !errors.Is(err, tc.want) {
			t.Errorf("%s: %v, want %v", name, err, fmt.Sprint(tc.want))
		}
	}
}
