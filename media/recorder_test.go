package media

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestRecorderChange: ffmpeg decodes a recording across a change of size.
func TestRecorderChange(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an a.ts"+x264+"-an -s 128x96 b.ts")
	var out bytes.Buffer
	r := &Recorder{w: &out}
	for _, name := range []string{"a.ts", "b.ts"} {
		b := publish(t, bytes.NewReader(load(t, dir, name)))
		inits, err := Playable(catalog(t, b))
		if err == nil {
			err = r.Change(inits)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, frame := range groups(t, b, "video")[1] {
			if err := r.Add(time.Time{}, "video", frame); err != nil {
				t.Fatal(err)
			}
		}
	}
	probe := exec.CommandContext(t.Context(), testtool.Find(t, "ffprobe", "apt-get install ffmpeg"), "-v", "error", "-show_entries", "frame=width", "-of", "default=nw=1:nk=1", "-")
	probe.Stdin = &out
	if got, err := probe.CombinedOutput(); err != nil || string(got) != strings.Repeat("64\n", 5)+strings.Repeat("128\n", 5) {
		t.Errorf("ffprobe: %v, want five frames of each width:\n%s", err, got)
	}
}
