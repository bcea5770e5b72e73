package hlsindex

import (
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// Times of one track that another's timescale cannot express cause no gaps there, and the first track is served.
func TestTimesBeyondAnotherTimescale(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	a, now := NewAuthor(b, Options{}), time.Unix(1e9, 0)
	check(t, a.Tracks([]Track{testTracks[0], {"a", false, math.MaxUint32, []byte("audio")}}))
	check(t, a.Frame(now, "a", Frame{End: 1, Samples: 1, Size: 1}))
	for i := range int64(5) {
		at := 3e12 + 4000*i
		check(t, a.Frame(now.Add(time.Duration(i)*4*time.Second), "v", Frame{Group: uint64(i), DTS: at, PTS: at, Last: at, End: at + 4000, Samples: 1, Size: 1}))
	}
	check(t, a.Close())
	for name, want := range map[string]int{"audio.hls": 2, "video.hls": 6} {
		groups := written(t, b, name)
		if checkGroup(t, groups[0], a.target); len(groups) != 1 || len(groups[0]) != want {
			t.Errorf("%s: %d groups, the first of %d records, want %d", name, len(groups), len(groups[0]), want)
		}
	}
}

// A frame that lasts longer than a segment is spread over several, as far as it has samples and its pieces are few enough.
func TestLongFrames(t *testing.T) {
	for _, c := range []struct {
		samples, duration int
		listed            int // frames and pieces
		warning           error
	}{{80, 100, 8, nil}, {900, 100, 90, nil}, {1, 90_000, 1, nil}, {2, 45_000, 2, nil}, {200, 600, maxPieces - 1, errRange}} {
		var warning error
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		a := NewAuthor(b, Options{Target: MinTarget, BadTime: func(_ string, err error) { warning = err }})
		check(t, a.Tracks(testTracks[:1]))
		end := int64(c.samples * c.duration)
		for group, samples := range [][]cmaf.Sample{run(0, c.samples, uint32(c.duration)), run(end, 1, 100)} {
			for f := range Pieces(uint64(group), 0, len(samples), 1000, samples) {
				check(t, a.Frame(time.Unix(1e9, 0), "v", f))
			}
		}
		check(t, a.Close())
		var all []*Record
		for _, frames := range written(t, b, "video.hls") {
			all, _ = Join(all, checkGroup(t, frames, MinTarget), MinTarget, 10_000)
		}
		listed := -1 // the frame after it
		for _, r := range all {
			listed += r.Previous.Frames
		}
		if listed != c.listed || !errors.Is(warning, c.warning) {
			t.Errorf("%+v: %d pieces are listed; warning: %v", c, listed, warning)
		}
	}
}

// run returns consecutive samples.
func run(dts int64, count int, duration uint32) (samples []cmaf.Sample) {
	for range count {
		samples = append(samples, cmaf.Sample{DTS: dts, PTS: dts, Duration: duration, Payload: []byte{0}})
		dts += int64(duration)
	}
	return samples
}

// A track that is silent when timestamps restart follows with gaps, and continues when it returns.
func TestRestartWithASilentTrack(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	var warnings []error
	a := NewAuthor(b, Options{BadTime: func(_ string, err error) { warnings = append(warnings, err) }})
	check(t, a.Tracks(testTracks))
	for second := range int64(24) {
		at := 1000 * (second - 4) // from the restart on
		if second < 4 {
			at += 500_000
		}
		f := Frame{Group: uint64(second / 2), Index: int(second % 2), DTS: at, PTS: at, Last: at, End: at + 1000, Samples: 1, Size: 1}
		check(t, a.Frame(time.Unix(1e9+second, 0), "v", f))
		if second < 4 || second >= 20 {
			check(t, a.Frame(time.Unix(1e9+second, 0), "a", f))
		}
	}
	check(t, a.Close())
	for name, gaps := range map[string]int{"video.hls": 0, "audio.hls": 8} {
		records := checkGroup(t, written(t, b, name)[0], MinTarget)
		for i, r := range records {
			if r.Gap() && !r.End {
				gaps--
			}
			if r.Date != 1e12+2000*int64(i) || r.Discontinuity != uint64(min(i/2, 1)) || r.Restarted != (i >= 2) {
				t.Errorf("%s: %+v", name, r)
			}
		}
		if len(records) != 13 || gaps != 0 || len(warnings) != 1 {
			t.Errorf("%s: %d records, %d gaps too few, warnings %v", name, len(records), gaps, warnings)
		}
	}
}

// FuzzAuthor: whatever the times, timescales and frames of two tracks are, each frame causes a bounded number of records, readers
// accept the index, and no segment is too long. A step of the script is what to do, a distance in time, and the frame's shape.
func FuzzAuthor(f *testing.F) {
	f.Add(uint32(1000), uint32(1000), uint8(2), []byte("\x00\x05\x00\x01\x05\x00\x02\x0b\x31\x01\x0e\x00\x10\x0e\x74\x04\x01\x00\x09\x1f\x00\x18\x1f\x00"))
	f.Add(uint32(1), uint32(math.MaxUint32), uint8(0), []byte("\x01\x00\x00\x0a\x1f\x00\x0a\x02\x00\x0a\x02\x00\x44\x01\x00"))
	f.Fuzz(func(t *testing.T, videoScale, audioScale uint32, target uint8, script []byte) {
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		tracks := []Track{{"v", true, max(videoScale, 1), []byte("video")}, {"a", false, max(audioScale, 1), []byte("audio")}}
		a, now := NewAuthor(b, Options{Target: time.Duration(target%11) * time.Second}), time.Unix(1e9, 0)
		check(t, a.Tracks(tracks))
		var next [2]Frame
		pieces := 0
		for script = script[:min(len(script), 300)]; len(script) >= 3; script = script[3:] {
			what, step, shape := script[0], int64(1)<<(script[1]%56), script[2]
			f, track := &next[what&1], &tracks[what&1]
			if what&4 != 0 {
				if track.Init = []byte{what, script[1]}; what&64 != 0 {
					track.Timescale = tracks[1-what&1].Timescale
				}
				check(t, a.Tracks(tracks))
			}
			if what&2 != 0 {
				f.Group, f.Index = f.Group+1+uint64(what>>7), 0
			}
			if what&8 != 0 {
				now = now.Add(5 * time.Second)
			}
			if what&16 != 0 {
				step = -step
			}
			f.DTS = max(f.DTS+step, 0)
			samples := run(f.DTS, 1+int(shape>>5), 1<<(shape%32))
			for piece := range Pieces(f.Group, f.Index, len(samples), track.Timescale, samples) {
				check(t, a.Frame(now, track.Name, piece))
				pieces++
			}
			f.Index++
		}
		check(t, a.Close())
		for _, name := range []string{"video.hls", "audio.hls"} {
			records := 0
			for _, frames := range written(t, b, name) {
				checkGroup(t, frames, a.target)
				records += len(frames)
			}
			if records > 1+pieces*(maxSteps+1) {
				t.Fatalf("%s: %d records for %d frames", name, records, pieces)
			}
		}
	})
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// After a hole in the audio, segments continue to the sample, whether it is short or a little longer than whole gaps.
func TestSegmentsAroundAHoleAreAdjacent(t *testing.T) {
	for _, hole := range []int64{5, 94, 95} { // packets
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		a := NewAuthor(b, Options{})
		tracks := slices.Clone(testTracks)
		tracks[1].Timescale = 48000
		check(t, a.Tracks(tracks))
		for n := range int64(500) {
			ms, at := n*1024/48, n*1024
			now := time.UnixMilli(1e12 + ms)
			check(t, a.Frame(now, "v", Frame{Group: uint64(n / 48), Index: int(n % 48), DTS: ms, PTS: ms, Last: ms, End: ms + 21, Samples: 1, Size: 1}))
			if n < 337-hole || n >= 337 {
				check(t, a.Frame(now, "a", Frame{Group: uint64(n), DTS: at, PTS: at, Last: at, End: at + 1024, Samples: 1, Size: 1}))
			}
		}
		check(t, a.Close())
		for _, r := range checkGroup(t, written(t, b, "audio.hls")[0], MinTarget)[1:] {
			if r.Previous.End != r.DTS {
				t.Errorf("hole of %d packets: segment %d begins at %d, after one that ends at %d", hole, r.Sequence, r.DTS, r.Previous.End)
			}
		}
	}
}
