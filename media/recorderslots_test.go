package media

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRecorderTracksComeAndGo: a file gets every track, and a pipe stays readable and says what it lacks.
func TestRecorderTracksComeAndGo(t *testing.T) {
	in := load(t, ffmpeg(t, inputs+x264+"a.ts"), "a.ts")
	c := collect(t, in)
	packets := len(c.samples[c.tracks[1]])
	for name, tc := range map[string]struct {
		catalogs        []string // the tracks of each; those with a * bring their frames
		pipe            bool
		pictures, sound int
		warnings        uint64
	}{
		"late audio":           {[]string{"video*", "audio* video"}, false, 10, 56 + packets, 0}, // after 1.2 s of silence
		"late video":           {[]string{"audio*", "audio video*"}, false, 10, packets, 0},
		"audio ends":           {[]string{"audio* video", "video*"}, true, 10, packets, 0},
		"late audio in a pipe": {[]string{"video*", "audio* video"}, true, 10, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := publish(t, bytes.NewReader(in))
			all, err := Playable(catalog(t, b))
			if err != nil {
				t.Fatal(err)
			}
			file, err := os.Create(filepath.Join(t.TempDir(), "out.mp4"))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			var warnings Warnings
			r := &Recorder{w: file, Warn: func(w Warning) { warnings.Add(w) }}
			if tc.pipe {
				r.w = io.MultiWriter(file)
			}
			for _, tracks := range tc.catalogs {
				inits := make(map[string][]byte)
				for name := range strings.FieldsSeq(strings.ReplaceAll(tracks, "*", "")) {
					inits[name] = all[name]
				}
				if err := r.Change(inits); err != nil {
					t.Fatal(err)
				}
				for name := range inits {
					if strings.Contains(tracks, name+"*") {
						addTrack(t, r, b, name)
					}
				}
			}
			if err := r.Flush(); err != nil {
				t.Fatal(err)
			}
			got := decode(t, file.Name())
			if len(got.pictures) != tc.pictures || got.sound != tc.sound || got.errors != "" || warned(&warnings, WarnTrack, "audio") != tc.warnings {
				t.Errorf("%d pictures, %d frames of sound, errors %q, warnings %v, want %+v", len(got.pictures), got.sound, got.errors, warnings.List(), tc)
			}
		})
	}
}
