package media

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// save writes a file into a folder.
func save(t testing.TB, dir, name string, b []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), b, 0o600); err != nil {
		t.Fatal(err)
	}
}

// throughFile returns what ffmpeg decodes of a file, and of its recording.
func throughFile(t *testing.T, dir, name string) (source, recording decoded, warnings *Warnings) {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out.mp4")
	warnings, err := through(t, bytes.NewReader(load(t, dir, name)), out)
	if err != nil {
		t.Fatal(err)
	}
	return decode(t, filepath.Join(dir, name)), decode(t, out), warnings
}

// TestUnusualFiles: the recording has the pictures and the sound that ffmpeg finds in the input.
func TestUnusualFiles(t *testing.T) {
	testtool.Slow(t)
	files := map[string]string{
		"surround-aac.ts":   x264 + "-af aformat=channel_layouts=5.1(side)",
		"surround-opus.mp4": x264 + "-ac 6 -c:a libopus -b:a 96k",
		"surround-opus.ts":  x264 + "-ac 6 -c:a libopus -b:a 96k",
		"mp3.ts":            x264 + "-c:a libmp3lame -ar 22050",
		"camcorder.m2ts":    x264 + "-an",
		"upright.mp4":       x264,
	}
	args := inputs
	for name, options := range files {
		args += options + " " + name + " "
	}
	dir := ffmpeg(t, args)
	const tkhdMatrix = 40
	b := load(t, dir, "upright.mp4")
	copy(b[bytes.Index(b, []byte("tkhd"))+4+tkhdMatrix:], "\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\xFF\xFF\x00\x00\x00\x00\x00\x00")
	save(t, dir, "upright.mp4", b)
	for name := range files {
		t.Run(name, func(t *testing.T) {
			want, got, warnings := throughFile(t, dir, name)
			primer := got.sound - want.sound // which an edit list hides
			if len(got.pictures) != 10 || !slices.Equal(got.pictures, want.pictures) || primer < 0 || primer > 1 || got.errors != "" || len(warnings.List()) > 0 {
				t.Errorf("recorded %v with warnings %v, want %v", got, warnings.List(), want)
			}
		})
	}
	if c := catalog(t, publish(t, bytes.NewReader(b))); !bytes.Contains(c, []byte(`"rotation":90`)) {
		t.Errorf("no rotation in %s", c)
	}
}

// TestRecoveryPoints: a broadcaster's H.264 has an IDR picture only at its start, long before anybody joins.
func TestRecoveryPoints(t *testing.T) {
	dir := ffmpeg(t, "-f lavfi -i testsrc2=size=64x48:rate=10:d=3 -c:v libx264 -g 6 -x264-params open-gop=1:bframes=2:b-adapt=0:scenecut=0 a.ts")
	b := load(t, dir, "a.ts")
	save(t, dir, "joined.ts", b[len(b)/tsPacket/3*tsPacket:])
	want, got, _ := throughFile(t, dir, "joined.ts")
	if len(got.pictures) < 12 || !slices.Equal(got.pictures, want.pictures) {
		t.Errorf("recorded %v, want %v", got, want)
	}
}

// TestOpenGOPIsReported: not every browser can begin at a key frame that is no IDR picture.
func TestOpenGOPIsReported(t *testing.T) {
	testtool.Slow(t)
	for params, want := range map[string]uint64{"open-gop=1": 1, "intra-refresh=1": 1, "open-gop=0": 0} {
		for _, name := range []string{"a.ts", "a.mp4"} {
			dir := ffmpeg(t, "-f lavfi -i testsrc2=size=64x48:rate=10:d=3 -c:v libx264 -g 6 -x264-params scenecut=0:"+params+" "+name)
			if _, _, warnings := throughFile(t, dir, name); warned(warnings, WarnOpenGOP, "IDR") != want {
				t.Errorf("%s in %s: %v, want %d", params, name, warnings.List(), want)
			}
		}
	}
}

// TestUnusableInput: an input of which nothing can be decoded ends with the reason.
func TestUnusableInput(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an -bsf:v filter_units=remove_types=5 a.ts"+x264+"-an -g 10 -movflags frag_keyframe+empty_moov a.mp4")
	moved := bytes.Replace(load(t, dir, "a.mp4"), []byte("mp41"), []byte("mp41\x00\x00\x00\x08free"), 1) // its offsets are absolute
	for reason, in := range map[string][]byte{"key frame": load(t, dir, "a.ts"), "outside the media data": moved} {
		if err := Read(bytes.NewReader(in), discard{}); !errors.Is(err, ErrUnusable) || !strings.Contains(err.Error(), reason) {
			t.Errorf("%v, want an error with %q", err, reason)
		}
	}
}

// TestDecoderConfigurations: an avcC may have several SPS, and an av1C needs no sequence header.
func TestDecoderConfigurations(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an a.mp4 -an -c:v libaom-av1 -cpu-used 8 -usage realtime b.mp4")
	for name, tc := range map[string]struct {
		box    string
		change func([]byte) []byte
	}{
		"a.mp4": {"avcC", func(b []byte) []byte {
			return slices.Concat(b[:5], []byte{b[5] + 1}, b[6:8+b[7]], b[6:])
		}},
		"b.mp4": {"av1C", func(b []byte) []byte { return b[:av1CFields] }},
	} {
		file := load(t, dir, name) // its moov comes last, so no offset moves
		changed := rewriteVideoEntry(file, func(inside []byte) []byte { return rewrite(inside, []string{tc.box}, tc.change) })
		got, want := collect(t, changed), collect(t, file)
		if err := sameFrames(got, want); err != nil || len(changed) == len(file) || got.tracks[0].Codec != want.tracks[0].Codec {
			t.Errorf("%s: %v", tc.box, err)
		}
	}
}

// TestPrograms: the first program that can be played is, or the one that is asked for, and all that is left out is named.
func TestPrograms(t *testing.T) {
	dir := ffmpeg(t, inputs+"-map 1 -map 0 -map 1 -map 1 -map 1"+x264+"-c:a:0 mp2 -c:a:2 ac3 -b:a 64k -mpegts_flags system_b "+
		"-program program_num=1:st=0 -program program_num=2:st=1:st=2:st=3 -program program_num=3:st=4 a.ts")
	for program, want := range map[int]struct {
		tracks int
		named  []string
		err    error
	}{
		0: {tracks: 3, named: []string{"program 1", "program 3"}},
		1: {tracks: 1},
		3: {tracks: 1},
		4: {err: ErrProgram},
	} {
		l := new(listener)
		err := ReadOptions{Program: program}.Read(bytes.NewReader(load(t, dir, "a.ts")), l)
		if !errors.Is(err, want.err) || len(l.tracks) != want.tracks || len(l.warnings.List()) != len(want.named) {
			t.Errorf("program %d: %v, %d tracks, warnings %v, want %v", program, err, len(l.tracks), l.warnings.List(), want)
		}
		for _, name := range want.named {
			if warned(&l.warnings, WarnTrack, name) != 1 {
				t.Errorf("program %d: %s is not named in %v", program, name, l.warnings.List())
			}
		}
	}
}

// TestEditListEnd: a picture behind the end of an edit stays only if B-frames before it need it.
func TestEditListEnd(t *testing.T) {
	file := load(t, ffmpeg(t, inputs+x264+"-an -g 10 -x264-params b-adapt=0 a.mp4"), "a.mp4") // I B B P B B P B B P
	for millis, want := range map[uint32]struct{ pictures, warnings int }{400: {4, 0}, 600: {7, 1}} {
		l := new(listener)
		if err := Read(bytes.NewReader(setFields(file, []string{"moov", "trak", "edts", "elst"}, 8, millis)), l); err != nil {
			t.Fatal(err)
		}
		if n := len(l.samples[l.tracks[0]]); n != want.pictures || int(warned(&l.warnings, WarnEdit, "ends")) != want.warnings {
			t.Errorf("%d ms: %d pictures, warnings %v, want %+v", millis, n, l.warnings.List(), want)
		}
	}
}

// TestEditList: what a cut without encoding hides takes no time, and is left out unless later pictures need it.
func TestEditList(t *testing.T) {
	whole := filepath.Join(ffmpeg(t, "-f lavfi -i testsrc2=size=64x48:rate=10:d=3 -f lavfi -i sine=d=3 -c:v libx264 -g 10 -bf 0 -sc_threshold 0 a.mp4"), "a.mp4")
	for start, want := range map[string]struct{ shown, hidden int }{"1.9": {10, 0}, "1.5": {15, 5}} {
		l := new(listener)
		if err := Read(bytes.NewReader(load(t, ffmpeg(t, "-ss "+start+" -i "+whole+" -c copy cut.mp4"), "cut.mp4")), l); err != nil {
			t.Fatal(err)
		}
		pictures := l.samples[l.tracks[0]]
		hidden := slices.IndexFunc(pictures, func(s Sample) bool { return s.PTS >= 0 })
		if hidden != want.hidden || len(pictures)-hidden != want.shown || warned(&l.warnings, WarnEdit, "") != 1 {
			t.Errorf("from %s: %d pictures, %d of them hidden, warnings %v, want %+v", start, len(pictures), hidden, l.warnings.List(), want)
		}
		for _, track := range l.tracks {
			if at := track.Time(l.samples[track][0].PTS).Seconds(); at < -0.05 {
				t.Errorf("from %s: %s begins at %v s", start, track.kind(), at)
			}
		}
	}
}

// An edit hides the first pictures also if the table of key frames does not list the first one.
func TestEditListBeforeTheFirstListedKeyFrame(t *testing.T) {
	whole := filepath.Join(ffmpeg(t, "-f lavfi -i testsrc2=size=64x48:rate=10:d=2 -c:v libx264 -g 10 -bf 0 -sc_threshold 0 a.mp4"), "a.mp4")
	cut := load(t, ffmpeg(t, "-ss 0.5 -i "+whole+" -c copy cut.mp4"), "cut.mp4")
	l := new(listener)
	if err := Read(bytes.NewReader(setFields(cut, []string{"moov", "trak", "mdia", "minf", "stbl", "stss"}, 4, 1, 11)), l); err != nil {
		t.Fatal(err)
	}
	track := l.tracks[0]
	if at := track.Time(l.samples[track][0].PTS).Seconds(); at < -0.05 || warned(&l.warnings, WarnEdit, "hides") != 1 {
		t.Errorf("it begins at %v s with the warnings %v, want 0 s and one about hidden pictures", at, l.warnings.List())
	}
}
