package media

import (
	"bytes"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// piece is what one subscription to a film's video brings: its frames from one index up to another.
type piece struct {
	file     string
	from, to int
}

// recordPieces records one piece after the other, and returns what ffprobe says of an entry for each frame.
func recordPieces(t *testing.T, dir, entry string, pieces ...piece) []string {
	t.Helper()
	var out bytes.Buffer
	r := &Recorder{w: &out}
	for _, p := range pieces {
		b := publish(t, bytes.NewReader(load(t, dir, p.file)))
		inits, err := Playable(catalog(t, b))
		if err == nil {
			err = r.Change(inits)
		}
		if err != nil {
			t.Fatal(err)
		}
		all := groups(t, b, "video")
		for _, frame := range slices.Concat(all[1], all[2])[p.from:p.to] {
			if err := r.Add(time.Time{}, "video", frame); err != nil {
				t.Fatal(err)
			}
		}
	}
	probe := exec.CommandContext(t.Context(), testtool.Find(t, "ffprobe", "apt-get install ffmpeg"), "-v", "error", "-show_entries", "frame="+entry, "-of", "default=nw=1:nk=1", "-")
	probe.Stdin = &out
	got, err := probe.CombinedOutput()
	if err != nil {
		t.Fatalf("ffprobe: %v\n%s", err, got)
	}
	return strings.Fields(string(got))
}

// TestRecorderChange: ffmpeg decodes a recording across a change of size.
func TestRecorderChange(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an a.ts"+x264+"-an -s 128x96 b.ts")
	if got := recordPieces(t, dir, "width", piece{"a.ts", 0, 5}, piece{"b.ts", 0, 5}); !slices.Equal(got, strings.Fields(strings.Repeat("64 ", 5)+strings.Repeat("128 ", 5))) {
		t.Errorf("want five frames of each width: %v", got)
	}
}

// TestRecorderKeepsTime: each picture is recorded once, and after the one before it.
func TestRecorderKeepsTime(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an a.ts"+x264+"-an -video_track_timescale 1000 -s 128x96 b.mp4")
	for name, tc := range map[string]struct {
		pieces []piece
		want   int
	}{
		"a new subscription repeats a group and a half": {[]piece{{"a.ts", 0, 7}, {"a.ts", 0, 10}}, 10},
		"twice":                                {[]piece{{"a.ts", 0, 7}, {"a.ts", 0, 3}, {"a.ts", 5, 10}}, 10},
		"another publisher, another timescale": {[]piece{{"a.ts", 0, 10}, {"b.mp4", 0, 10}}, 20},
	} {
		got, last := recordPieces(t, dir, "pts_time", tc.pieces...), -1.0
		for _, text := range got {
			at, err := strconv.ParseFloat(text, 64)
			if err != nil || at <= last || last >= 0 && at > last+1 {
				t.Errorf("%s: %s follows %v", name, text, last)
			}
			last = at
		}
		if len(got) != tc.want {
			t.Errorf("%s: %d pictures, want %d", name, len(got), tc.want)
		}
	}
}
