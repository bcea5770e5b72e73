package media

import (
	"cmp"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// listener is a sink that keeps samples and warnings.
type listener struct {
	collector
	warnings Warnings
}

func (l *listener) Warn(w Warning) { l.warnings.Add(w) }

// warned counts the warnings of a kind whose reason has a text.
func warned(all *Warnings, kind, text string) (n uint64) {
	for _, w := range all.List() {
		if w.Kind == kind && strings.Contains(w.Reason, text) && w.Advice != "" {
			n += w.Count
		}
	}
	return n
}

// warnedPublishing is a [publishing] that counts warnings.
type warnedPublishing struct {
	publishing
	warnings *Warnings
}

func (p *warnedPublishing) Warn(w Warning) { p.warnings.Add(w) }

// through publishes an input and records the tracks of its last catalog in a file.
func through(t testing.TB, in io.Reader, path string) (*Warnings, error) {
	t.Helper()
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := NewWriter(b)
	if err != nil {
		t.Fatal(err)
	}
	p := &warnedPublishing{publishing{w, time.Unix(1_800_000_000, 0)}, new(Warnings)}
	w.Warn = p.Warn
	if err := cmp.Or(Read(in, p), w.Close()); err != nil {
		return p.warnings, err
	}
	if len(w.tracks) == 0 {
		return p.warnings, io.EOF
	}
	out, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	inits, err := Playable(catalog(t, b))
	if err != nil {
		t.Fatal(err)
	}
	r, err := NewRecorder(out, inits)
	if err != nil {
		t.Fatal(err)
	}
	r.Warn = p.Warn
	for _, name := range slices.Sorted(maps.Keys(inits)) {
		addTrack(t, r, b, name)
	}
	return p.warnings, r.Flush()
}

// addTrack gives a recorder all frames of a track.
func addTrack(t testing.TB, r *Recorder, b *moq.Broadcast, name string) {
	t.Helper()
	all := groups(t, b, name)
	for _, number := range slices.Sorted(maps.Keys(all)) {
		for _, frame := range all[number] {
			if err := r.Add(time.Time{}, name, frame); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// decoded is what ffmpeg makes of a file.
type decoded struct {
	pictures []string // the checksum of each, upright, track by track
	sound    int      // frames
	errors   string
}

func decode(t testing.TB, path string) (d decoded) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testtool.Find(t, "ffmpeg", "apt-get install ffmpeg"), "-v", "error", "-i", path,
		"-map", "0:v?", "-map", "0:a?", "-vsync", "passthrough", "-enc_time_base", "-1", "-f", "framemd5", "-")
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if d.errors = complaints.String(); err != nil {
		t.Fatalf("ffmpeg on %s: %v\n%s", filepath.Base(path), err, d.errors)
	}
	pictures := make(map[string][]string)
	for line := range strings.Lines(string(out)) {
		switch f := strings.Fields(strings.NewReplacer(",", " ", ":", " ").Replace(line)); {
		case f[0] == "#media_type" && f[2] == "video":
			pictures[f[1]] = []string{}
		case f[0][0] == '#':
		case pictures[f[0]] != nil:
			pictures[f[0]] = append(pictures[f[0]], f[5])
		default:
			d.sound++
		}
	}
	for _, track := range slices.Sorted(maps.Keys(pictures)) {
		d.pictures = append(d.pictures, pictures[track]...)
	}
	return d
}
