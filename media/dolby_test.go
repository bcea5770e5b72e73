package media

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// TestAudioThatNeedsATranscoder: it is carried and recorded as it came, with one warning.
func TestAudioThatNeedsATranscoder(t *testing.T) {
	const fragmented = " -movflags empty_moov+delay_moov+frag_keyframe"
	files := map[string]struct {
		options, codec string
		rate, channels int
	}{
		"atsc.ts":     {"-c:a ac3 -ac 6", "ac-3", 48_000, 6},
		"dvb.ts":      {"-c:a ac3 -ar 44100 -mpegts_flags system_b", "ac-3", 44_100, 1},
		"plus.ts":     {"-c:a eac3 -ac 6", "ec-3", 48_000, 6},
		"dvb-plus.ts": {"-c:a eac3 -ar 44100 -ac 2 -mpegts_flags system_b", "ec-3", 44_100, 2},
		"mp2.ts":      {"-c:a mp2 -ac 2", "mp2", 48_000, 2},
		"ac3.mp4":     {"-c:a ac3 -ac 6", "ac-3", 48_000, 6},
		"plus.mp4":    {"-c:a eac3 -ac 2", "ec-3", 48_000, 2},
		"mp2.mp4":     {"-c:a mp2 -ar 24000 -b:a 64k", "mp2", 24_000, 1},
		"alaw.mov":    {"-c:a pcm_alaw -ar 8000" + fragmented, "alaw", 8000, 1},
		"ulaw.mov":    {"-c:a pcm_mulaw -ar 16000 -ac 2" + fragmented, "ulaw", 16_000, 2},
	}
	args := inputs + "-vn -c:a pcm_alaw single.mov "
	for name, f := range files {
		args += "-vn " + f.options + " " + name + " "
	}
	dir := ffmpeg(t, args)
	for name, f := range files {
		t.Run(name, func(t *testing.T) {
			c := collect(t, load(t, dir, name))
			if len(c.tracks) != 1 || c.tracks[0].Codec != f.codec || c.tracks[0].SampleRate != f.rate || c.tracks[0].Channels != f.channels {
				t.Fatalf("%d tracks, skipped %v; want %v", len(c.tracks), c.skipped, f)
			}
			want, got, warnings := throughFile(t, dir, name)
			if got.sound != want.sound || got.errors != "" || len(warnings.List()) != 1 || warned(warnings, WarnCodec, "only from a transcoder") != 1 {
				t.Errorf("recorded %v with warnings %v, want %v", got, warnings.List(), want)
			}
		})
	}
	// ffmpeg's muxer makes the same box of the same frames.
	init, err := cmaf.ParseInit(collect(t, load(t, dir, "atsc.ts")).tracks[0].Init)
	if err != nil || !bytes.Contains(load(t, dir, "ac3.mp4"), box("dac3", init.EntryBox("dac3"))) {
		t.Errorf("ffmpeg has another dac3 than %x: %v", init.EntryBox("dac3"), err)
	}
	if err := Read(bytes.NewReader(load(t, dir, "single.mov")), discard{}); err == nil || !strings.Contains(err.Error(), "single samples") {
		t.Errorf("G.711 without packets: %v", err)
	}
}

// TestPlayableAudioIsTheDefault: it keeps the name that it had when AC-3 was left out.
func TestPlayableAudioIsTheDefault(t *testing.T) {
	dir := ffmpeg(t, inputs+"-map 1 -map 1 -c:a:0 ac3 -c:a:1 aac a.ts")
	c := catalog(t, publish(t, bytes.NewReader(load(t, dir, "a.ts"))))
	if !bytes.Contains(c, []byte(`"audio":{"codec":"mp4a.40.2"`)) || !bytes.Contains(c, []byte(`"audio2":{"codec":"ac-3"`)) {
		t.Errorf("the catalog is %s", c)
	}
}

// The headers of 16 bytes of E-AC-3 in 5.1 at 48 kHz: an independent substream, and one that depends on it.
var (
	independentFrame = append([]byte("\x0b\x77\x00\x07\x3f\x80"), make([]byte, 10)...)
	dependentFrame   = append([]byte("\x0b\x77\x40\x07\x3f\x80"), make([]byte, 10)...)
)

func TestFurtherSubstreamsAreLeftOut(t *testing.T) {
	l := new(listener)
	s := NewLive(l).Add()
	s.SetAC3()
	if err := s.WriteAudio(0, slices.Concat(independentFrame, dependentFrame, independentFrame, dependentFrame)); err != nil {
		t.Fatal(err)
	}
	if len(l.tracks) != 1 || l.tracks[0].Channels != 6 || warned(&l.warnings, WarnTrack, "substream") != 2 {
		t.Fatalf("%d tracks, with the warnings %v", len(l.tracks), l.warnings.List())
	}
	if got := l.samples[l.tracks[0]]; len(got) != 2 || got[1].PTS != 1536 {
		t.Errorf("samples %v, want two of 1536", got)
	}
}

func FuzzDolbyFrames(f *testing.F) {
	f.Add(slices.Concat(independentFrame, dependentFrame))
	f.Add(append([]byte("\x0b\x77\x00\x00\x00\x40\xe1"), make([]byte, 121)...))
	f.Fuzz(func(t *testing.T, packet []byte) {
		s := NewLive(discard{}).Add()
		s.SetAC3()
		if err := s.WriteAudio(0, packet); err != nil {
			t.Error(err)
		}
	})
}
