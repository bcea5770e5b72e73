package media

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
)

// tsMuxer writes a transport stream in any of the ways that ISO/IEC 13818-1 allows.
type tsMuxer struct {
	*rand.Rand
	stride   int
	counters map[int]byte
	out      []byte
}

// unit writes a section or a PES packet. Some packets are not full, come twice, or are followed by a null packet.
func (m *tsMuxer) unit(pid int, b []byte) {
	for start := 0x40; len(b) > 0; start = 0 {
		n := min(len(b), 184)
		if m.IntN(8) == 0 {
			n = 1 + m.IntN(n)
		}
		p := []byte{tsSync, byte(start | pid>>8), byte(pid), 0x10 | m.counters[pid]&0xF}
		if n < 184 {
			p[3] |= 0x20
			p = append(p, append([]byte{byte(183 - n), 0}, bytes.Repeat([]byte{0xFF}, 182)...)[:184-n]...)
		}
		p, b = append(p, b[:n]...), b[n:]
		m.counters[pid]++
		m.packet(p)
		switch extra := m.IntN(20); {
		case extra == 0 && pid >= 0x100:
			m.packet(p)
		case extra == 1:
			m.packet(append([]byte{tsSync, 0x1F, 0xFF, 0x10}, make([]byte, 184)...))
		}
	}
}

func (m *tsMuxer) packet(p []byte) {
	if m.stride == tsPacket+4 {
		m.out = binary.BigEndian.AppendUint32(m.out, uint32(len(m.out)))
	}
	if m.out = append(m.out, p...); m.stride == tsPacket+16 {
		m.out = append(m.out, make([]byte, 16)...)
	}
}

func (m *tsMuxer) table(pid int, id byte, content string) {
	b := append([]byte{id, 0xB0, byte(len(content) + 9), 0, 1, 0xC1, 0, 0}, content...)
	m.unit(pid, append([]byte{0}, binary.BigEndian.AppendUint32(b, tsChecksum(b))...))
}

// pes writes a PES packet, with the times of a sample unless that is nil.
func (m *tsMuxer) pes(pid int, s *Sample, shift int64, payload []byte) {
	h := []byte{0, 0, 1, map[int]byte{0x100: 0xE0, 0x101: 0xC0}[pid], 0, 0, 0x80, 0, 0}
	if s != nil {
		h[7] = 0xC0
		for i, at := range []int64{s.PTS, s.DTS} {
			at = (at + shift) % tsPeriod
			h = append(h, byte(0x31-0x20*i)|byte(at>>29)&0xE, byte(at>>22), byte(at>>14)|1, byte(at>>7), byte(at<<1)|1)
		}
	}
	h = append(h, bytes.Repeat([]byte{0xFF}, m.IntN(4))...)
	if h[8] = byte(len(h) - 9); pid != 0x100 || m.IntN(2) == 0 { // only video may leave its length open
		binary.BigEndian.PutUint16(h[4:], uint16(len(h)-6+len(payload)))
	}
	m.unit(pid, append(h, payload...))
}

// varyTS writes H.264 and AAC at 48 kHz anew. PES packets of sound begin anywhere, and pictures take several.
func varyTS(t *testing.T, rnd *rand.Rand, c *collector) []byte {
	t.Helper()
	m := &tsMuxer{Rand: rnd, stride: tsStrides[rnd.IntN(3)], counters: make(map[int]byte)}
	shift := []int64{LiveClock, tsPeriod - LiveClock/2, 1 << 32}[rnd.IntN(3)]
	m.table(0, 0, "\x00\x01\xE0\x20")
	m.table(0x20, 2, "\xE1\x00\xF0\x00\x1B\xE1\x00\xF0\x00\x0F\xE1\x01\xF0\x00")
	video, audio := c.tracks[0], c.tracks[1]
	var adts []byte
	var starts []int
	for _, s := range c.samples[audio] {
		size := len(s.Payload) + 7
		starts = append(starts, len(adts))
		adts = slices.Concat(adts, []byte{0xFF, 0xF1, 0x4C, 0x40, byte(size >> 3), byte(size<<5) | 0x1F, 0xFC}, s.Payload)
	}
	sent, jitter, delimiters := 0, rnd.Int64N(LiveClock/50)+1, rnd.IntN(2) == 0
	sound := func(until int64) {
		for sent < len(adts) {
			end := min(sent+1+rnd.IntN(300), len(adts))
			var stamp *Sample
			if i, _ := slices.BinarySearch(starts, sent); i < len(starts) && starts[i] < end {
				at := rescale(c.samples[audio][i].PTS, 48_000, LiveClock)
				if at > until {
					return
				}
				if at += min(int64(i), 1) * rnd.Int64N(jitter); i == 0 || rnd.IntN(4) > 0 {
					stamp = &Sample{PTS: at, DTS: at}
				}
			}
			m.pes(0x101, stamp, shift, adts[sent:end])
			sent = end
		}
	}
	for _, s := range c.samples[video] {
		sound(s.DTS)
		units := pictureUnits(t, video, s)
		if delimiters {
			units = slices.Insert(units, 0, []byte{9, 0xF0})
		}
		var b []byte
		for _, u := range units {
			b = slices.Concat(b, make([]byte, rnd.IntN(2)), startCode, u)
		}
		for stamp := &s; len(b) > 0; stamp = nil {
			n := min(len(b), 6+rnd.IntN(2*len(s.Payload)))
			m.pes(0x100, stamp, shift, b[:n])
			b = b[n:]
		}
	}
	sound(tsPeriod)
	return m.out
}

// varyMP4 writes H.264 and its sound anew, in fragments of any length, with NAL lengths of 2 or 4 bytes and start codes in them.
func varyMP4(t *testing.T, rnd *rand.Rand, c *collector) []byte {
	t.Helper()
	video, audio := c.tracks[0], c.tracks[1]
	lengthSize := 2 + 2*rnd.IntN(2)
	init := rewriteVideoEntry(video.Init, func(inside []byte) []byte {
		return rewrite(inside, []string{"avcC"}, func(b []byte) []byte { return slices.Concat(b[:4], []byte{0xFB + byte(lengthSize)}, b[5:]) })
	})
	out := joinInits([][]byte{init, audio.Init}, []uint32{video.Timescale, audio.Timescale})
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
			b, err := marshalFragment(1, i+1, left[i][:n])
			if err != nil {
				t.Fatal(err)
			}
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
		m := &tsMuxer{Rand: rand.New(rand.NewPCG(1, 0)), stride: tsPacket, counters: make(map[int]byte)}
		m.table(0, 0, "\x00\x01\xE0\x20")
		m.table(0x20, 2, "\xE1\x00\xF0\x00\x1B\xE1\x00\xF0\x00")
		for three := range slices.Chunk(want.samples[want.tracks[0]], 3) {
			var b []byte
			for _, s := range three {
				for _, u := range pictureUnits(t, want.tracks[0], s) {
					b = slices.Concat(b, startCode, u)
				}
			}
			m.pes(0x100, &three[0], 0, b)
		}
		if err := sameFrames(collect(t, m.out), want); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// pictureUnits returns the NAL units of a picture of H.264, with the parameter sets before a key frame.
func pictureUnits(t *testing.T, track *Track, s Sample) [][]byte {
	t.Helper()
	units, err := H264.Split(s.Payload)
	if err != nil {
		t.Fatal(err)
	}
	if s.Key {
		return append(new(sampleEntry{codec: H264}).parameterSets(bytes.Clone(track.Description)), units...)
	}
	return units
}
