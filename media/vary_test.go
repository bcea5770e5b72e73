package media

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

// varyTS writes H.264 and AAC at 48 kHz anew.
func varyTS(t *testing.T, rnd *rand.Rand, c *collector) []byte {
	t.Helper()
	var video, audio []testpack.Frame
	for _, s := range c.samples[c.tracks[0]] {
		video = append(video, testpack.Frame{PTS: s.PTS, DTS: s.DTS, Units: pictureUnits(t, s)})
	}
	for _, s := range c.samples[c.tracks[1]] {
		audio = append(audio, testpack.Frame{PTS: rescale(s.PTS, 48_000, LiveClock), Units: [][]byte{s.Payload}})
	}
	return testpack.VaryTS(rnd, tsStrides[rnd.IntN(3)], video, audio)
}

// varyMP4 writes H.264 and its sound anew, in fragments of any length, with NAL lengths of 2 or 4 bytes and start codes in them.
func varyMP4(t *testing.T, rnd *rand.Rand, c *collector) []byte {
	t.Helper()
	video, audio := c.tracks[0], c.tracks[1]
	lengthSize := 2 + 2*rnd.IntN(2)
	pictures, sound := video.header, audio.header
	avcC := video.Description
	pictures.SetVideoBox("avcC", slices.Concat(avcC[:4], []byte{0xFB + byte(lengthSize)}, avcC[5:]))
	sound.ID = 2
	out := cmaf.Recorded.Segment(pictures, sound)
	left := [][]Sample{slices.Clone(c.samples[video]), c.samples[audio]}
	for i, s := range left[0] {
		units, err := H264.Split(s.Payload)
		if err != nil {
			t.Fatal(err)
		}
		if rnd.IntN(3) == 0 {
			units = [][]byte{bytes.Join(units, []byte{0, 0, 0, 1})}
		}
		s.Payload, s.Duration = nil, LiveClock/10
		for _, u := range units {
			s.Payload = slices.Concat(s.Payload, binary.BigEndian.AppendUint32(nil, uint32(len(u)))[4-lengthSize:], u)
		}
		left[0][i] = s
	}
	for len(left[0])+len(left[1]) > 0 {
		i := rnd.IntN(2)
		if n := min(len(left[i]), rnd.IntN(8)); n > 0 {
			b := marshalFragment(1, i+1, left[i][:n])
			out, left[i] = slices.Concat(out, b, bytes.Repeat(box("free"), rnd.IntN(2))), left[i][n:]
		}
	}
	return out
}

// TestVariedStreams: however a stream is packed, the same frames come out, at the same times and without a warning.
func TestVariedStreams(t *testing.T) {
	want := collect(t, load(t, ffmpeg(t, inputs+x264+"-x264-params slices=3 a.ts"), "a.ts"))
	for name, vary := range map[string]func(*testing.T, *rand.Rand, *collector) []byte{"TS": varyTS, "MP4": varyMP4} {
		for seed := range uint64(200) {
			var in io.Reader = bytes.NewReader(vary(t, rand.New(rand.NewPCG(seed, 0)), want))
			if seed%2 == 0 {
				in = io.MultiReader(in) // a pipe
			}
			got := new(listener)
			if err := Read(in, got); err != nil || len(got.warnings.List()) > 0 {
				t.Fatalf("%s, seed %d: %v, warnings %v", name, seed, err, got.warnings.List())
			}
			if err := sameFrames(&got.collector, want); err != nil {
				t.Fatalf("%s, seed %d: %v", name, seed, err)
			}
		}
	}
}

// sameFrames compares the samples of all tracks, with times that count from the first picture.
func sameFrames(got, want *collector) error {
	if len(got.tracks) != len(want.tracks) {
		return fmt.Errorf("%d tracks, want %d", len(got.tracks), len(want.tracks))
	}
	first := func(c *collector) int64 { return c.samples[c.tracks[0]][0].DTS }
	for i, track := range want.tracks {
		all := got.samples[got.tracks[i]]
		if len(all) != len(want.samples[track]) {
			return fmt.Errorf("%s: %d samples, want %d", track.kind(), len(all), len(want.samples[track]))
		}
		shift := rescale(first(got)-first(want), LiveClock, int64(track.Timescale))
		for n, w := range want.samples[track] {
			s := all[n]
			if off := s.PTS - shift - w.PTS; max(off, -off) > 2 || s.PTS-s.DTS != w.PTS-w.DTS || s.Key != w.Key || !bytes.Equal(s.Payload, w.Payload) {
				return fmt.Errorf("%s: sample %d has %d bytes at %d, want %d at %d", track.kind(), n, len(s.Payload), s.PTS-shift, len(w.Payload), w.PTS)
			}
		}
	}
	return nil
}

// TestPicturesWithoutTimestamps: a PES packet may hold several pictures, of which only the first has its time.
func TestPicturesWithoutTimestamps(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an -bf 0 plain.ts"+x264+"-an -x264-params b-adapt=0 reordered.ts")
	for _, name := range []string{"plain.ts", "reordered.ts"} {
		want := collect(t, load(t, dir, name))
		m := testpack.NewTS(rand.New(rand.NewPCG(1, 0)), tsPacket)
		m.Table(0, 0, "\x00\x01\xE0\x20")
		m.Table(0x20, 2, "\xE1\x00\xF0\x00\x1B\xE1\x00\xF0\x00")
		for three := range slices.Chunk(want.samples[want.tracks[0]], 3) {
			var b []byte
			for _, s := range three {
				for _, u := range pictureUnits(t, s) {
					b = slices.Concat(b, startCode, u)
				}
			}
			m.PES(0x100, &testpack.Frame{PTS: three[0].PTS, DTS: three[0].DTS}, 0, b)
		}
		if err := sameFrames(collect(t, m.Out), want); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// pictureUnits returns the NAL units of a picture of H.264, with the parameter sets before a key frame.
func pictureUnits(t *testing.T, s Sample) [][]byte {
	t.Helper()
	units, err := H264.Split(s.Payload)
	if err != nil {
		t.Fatal(err)
	}
	return units
}
