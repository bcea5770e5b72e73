package encode

import (
	"cmp"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

// Pictures are reordered, lost, less than a millisecond apart, and jump between groups, while ffmpeg's time wraps.
func TestEachPictureGetsItsOwnTimeBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	v := videoStamper{timescale: 90_000, latest: ffmpeg.TimeMask - 20_000, captions: func([]byte) []byte { return nil }}
	var pts int64
	for group := range uint64(500) {
		step := []int64{1, 1500, 3003, 90_000}[random.IntN(4)]
		pts += []int64{0, 0, -9000, -1 << 33, 1 << 33}[random.IntN(5)]
		var given []picture
		for _, n := range []int64{0, 3, 1, 2, 4} {
			s := Sample{cmaf.Sample{PTS: pts + n*step, Key: n == 0}, group}
			ms, err := v.in(s)
			if err != nil || (ms%2 == 0) != s.Key {
				t.Fatalf("%+v: at %d, %v", s, ms, err)
			}
			if s.Key || random.IntN(10) > 0 {
				given = append(given, picture{ms, s})
			}
		}
		slices.SortFunc(given, func(a, b picture) int { return cmp.Compare(a.ms, b.ms) })
		if !given[0].Key {
			t.Fatalf("a picture is shown before its key frame: %+v", given)
		}
		for _, p := range given {
			if s, ok := v.out(ffmpeg.Packet{Time: p.ms & ffmpeg.TimeMask}); !ok || s.PTS != p.PTS || s.Group != group {
				t.Fatalf("%+v came back as %+v", p, s)
			}
		}
		pts += 5 * step
	}
}

// openTest returns a source, and a function that begins a group of it with some frames.
func openTest(t *testing.T, video bool, skipped *int) (*source, *moq.TrackWriter, func(group uint64, frames int) *moq.GroupWriter) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, _ := b.Create("", moq.TrackInfo{MaxAge: MaxAge, Timescale: 1000})
	track := container.Track{Parsed: &cmaf.Init{ID: 1, Timescale: 1000}}
	track.Video = video
	s, err := openSource(b, track, 0, func() { *skipped++ })
	if err != nil {
		t.Fatal(err)
	}
	return s, w, func(group uint64, frames int) *moq.GroupWriter {
		g, _ := w.Group(group)
		for range frames {
			_ = g.WriteFrame(moq.Frame{Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{{Payload: []byte{1}}})})
		}
		return g
	}
}

func TestSlowEncoderSkipsAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const groups, length = 100, 500 * time.Millisecond
		var skipped int
		s, w, write := openTest(t, true, &skipped)
		began := time.Now()
		go func() {
			for group := range uint64(groups) {
				_ = write(group, 10).Close()
				time.Sleep(length)
			}
			w.Finish()
		}()
		for sample, err := s.next(t.Context()); !errors.Is(err, io.EOF); sample, err = s.next(t.Context()) {
			if behind := time.Since(began) - time.Duration(sample.Group)*length; behind > 2*time.Second {
				t.Errorf("group %d is %v behind", sample.Group, behind)
			}
			time.Sleep(length / 8)
		}
		if skipped == 0 {
			t.Error("no skipped group was counted")
		}
	})
}

func TestLateLostAndStalledGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var skipped int
		s, w, write := openTest(t, false, &skipped)
		go func() {
			for _, group := range []uint64{1, 3, 2, 5, 6, 7} {
				if g := write(group, 1); group != 6 {
					_ = g.Close()
				}
				time.Sleep(20 * time.Millisecond)
			}
			time.Sleep(time.Minute)
			w.Finish()
		}()
		var got []uint64
		began := time.Now()
		for sample, err := s.next(t.Context()); err == nil; sample, err = s.next(t.Context()) {
			if time.Since(began) < 2*maxLag {
				got = append(got, sample.Group)
			}
		}
		if !slices.Equal(got, []uint64{1, 2, 3, 5, 6, 7}) || skipped != 2 { // group 4, and the rest of 6
			t.Errorf("groups %v, %d skipped", got, skipped)
		}
	})
}

// A scene cut just before a key frame, or audio that resumes there, makes a group so short that the next one can overtake it.
func TestShortGroupIsOvertaken(t *testing.T) {
	for _, video := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var skipped int
			s, w, write := openTest(t, video, &skipped)
			go func() {
				for _, group := range []uint64{1, 2, 4} {
					time.Sleep(2 * time.Second)
					_ = write(group, 2).Close()
				}
				time.Sleep(20 * time.Millisecond)
				_ = write(3, 1).Close()
				w.Finish()
			}()
			var got []uint64
			for sample, err := s.next(t.Context()); err == nil; sample, err = s.next(t.Context()) {
				got = append(got, sample.Group)
			}
			if want := []uint64{1, 1, 2, 2, 3, 4, 4}; !slices.Equal(got, want) || skipped != 0 {
				t.Errorf("video %t: groups %v with %d skipped, want %v", video, got, skipped, want)
			}
		})
	}
}

func TestSparseGroupNumbersAddNoDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, w, write := openTest(t, true, new(int))
		defer w.Finish()
		began := time.Now()
		for _, group := range []uint64{2, 4, 6} {
			_ = write(group, 1).Close()
			if sample, err := s.next(t.Context()); err != nil || sample.Group != group || time.Since(began) > 0 {
				t.Errorf("got group %d after %v, want %d at once: %v", sample.Group, time.Since(began), group, err)
			}
		}
	})
}

// The encoder has left out the group 20, which is a loss.
func TestRenditionDeclaresTheUnusedNumbersOfItsSource(t *testing.T) {
	_, source, _ := openTest(t, false, new(int))
	_, rendition, _ := openTest(t, false, new(int))
	out := groupWriter{Encoder: new(Encoder), source: source.Track(), track: rendition}
	for _, group := range []uint64{10, 20, 30} {
		source.SkipGroups(group+1, group+9)
	}
	for _, group := range []uint64{10, 30} {
		if err := out.write(Sample{cmaf.Sample{Key: true}, group}, nil); err != nil {
			t.Fatal(err)
		}
	}
	for number, want := range map[uint64]bool{11: true, 19: true, 20: false, 21: true, 29: true, 31: false} {
		if _, unused := rendition.Track().UnusedAt(number); unused != want {
			t.Errorf("%d is unused: %t", number, unused)
		}
	}
}
