package media

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"

	"github.com/moqmesh/moqmesh/moq"
)

// times returns the decode times of all samples of a track.
func (b *bench) times(name string) (all []int64) {
	b.Helper()
	frames := groups(b, b.b, name)
	for _, number := range slices.Sorted(maps.Keys(frames)) {
		var parts fmp4.Parts
		b.check(parts.Unmarshal(slices.Concat(frames[number]...)))
		for _, p := range parts {
			at := int64(p.Tracks[0].BaseTime)
			for _, s := range p.Tracks[0].Samples {
				all, at = append(all, at), at+int64(s.Duration)
			}
		}
	}
	return all
}

// TestStrayTimestamps: a frame with a wrong time gets the right one, and no other moves.
func TestStrayTimestamps(t *testing.T) {
	for _, off := range []int64{2000, -2000, 9000, 5 * 3_600_000, -5 * 3_600_000} {
		for _, name := range []string{"video", "audio"} {
			b := newBench(t)
			var warnings Warnings
			b.w.Warn = func(w Warning) { warnings.Add(w) }
			var want []int64
			for i := range int64(200) {
				for _, track := range []*Track{b.video, b.audio} {
					at := 40 * i
					if track.kind() == name && i%50 == 30 {
						at += off
					}
					b.check(b.w.Sample(b.now, track, Sample{DTS: at, PTS: at, Duration: 40, Key: !track.Video || i%25 == 0, Payload: []byte{1}}))
				}
				want, b.now = append(want, 1000+40*i), b.now.Add(40*time.Millisecond)
			}
			b.check(b.w.Close())
			if !slices.Equal(b.times("video"), want) || !slices.Equal(b.times("audio"), want) || warned(&warnings, WarnTimestamp, name) != 4 {
				t.Errorf("%s off by %d ms: video at %v, audio at %v, warnings %v", name, off, b.times("video"), b.times("audio"), warnings.List())
			}
		}
	}
}

// TestDifferentKeyFrameIntervals: no rendition skips a group number, for which subscribers would wait.
func TestDifferentKeyFrameIntervals(t *testing.T) {
	b := newBench(t)
	for at := int64(0); at < 9000; at += 40 {
		b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Key: at%1000 == 0, Payload: []byte{1}}))
		b.check(b.w.Sample(b.now, b.low, Sample{DTS: at, PTS: at, Key: at%3000 == 0, Payload: []byte{1}}))
	}
	b.check(b.w.Close())
	if got := slices.Sorted(maps.Keys(groups(t, b.b, "video2"))); !slices.Equal(got, []uint64{1, 2, 3}) {
		t.Errorf("groups %v, want 1 to 3", got)
	}
}

// TestFullGroup: the pictures that a group has no room for are counted, and the next key frame goes on.
func TestFullGroup(t *testing.T) {
	b := newBench(t)
	var warnings Warnings
	b.w.Warn = func(w Warning) { warnings.Add(w) }
	payload := make([]byte, moq.MaxGroup/4)
	for i := range int64(6) {
		b.check(b.w.Sample(b.now, b.video, Sample{DTS: 40 * i, PTS: 40 * i, Key: i%5 == 0, Payload: payload}))
	}
	b.check(b.w.Close())
	if g := groups(t, b.b, "video"); len(g[1]) != 3 || len(g[2]) != 1 || warned(&warnings, WarnTooLarge, "32 MiB") != 2 {
		t.Errorf("groups of %d and %d frames, warnings %v, want 3, 1 and two", len(g[1]), len(g[2]), warnings.List())
	}
}

// TestCoarseAudioTimestamps: sound that is stamped when its buffer is read has neither gaps nor overlaps. A real gap stays.
func TestCoarseAudioTimestamps(t *testing.T) {
	const packet, packets = 1024, 500
	for _, gap := range []int64{0, 48_000} {
		c := new(collector)
		s := NewLive(c).Add()
		if err := s.SetAAC([]byte{0x11, 0x90}); err != nil {
			t.Fatal(err)
		}
		for i := range int64(packets) {
			at := i*packet + i/(packets/2)*gap
			if err := s.WriteAudio(at/4800*LiveClock/10, []byte{1}); err != nil {
				t.Fatal(err)
			}
		}
		all, breaks := c.samples[s.track], 0
		for i := 1; i < len(all); i++ {
			if step := all[i].DTS - all[i-1].DTS; step < packet {
				t.Fatalf("gap of %d: packet %d overlaps", gap, i)
			} else if step > packet {
				breaks++
			}
		}
		if off := all[len(all)-1].DTS - (packets-1)*packet - gap; len(all) != packets || int64(breaks) > gap || max(off, -off) > 4800 {
			t.Errorf("gap of %d: %d packets with %d breaks, the last off by %d", gap, len(all), breaks, off)
		}
	}
}
