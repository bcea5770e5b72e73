package media

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"

	"github.com/moqmesh/moqmesh/moq"
)

// catalog is the newest hang catalog.
func catalog(t testing.TB, b *moq.Broadcast) []byte {
	t.Helper()
	all := groups(t, b, HangCatalog)
	return all[slices.Max(slices.Collect(maps.Keys(all)))][0]
}

// bench feeds a Writer with tracks whose times are milliseconds: video every 40, audio every 20.
type bench struct {
	*testing.T
	b                 *moq.Broadcast
	w                 *Writer
	now               time.Time
	video, low, audio *Track
}

func newBench(t *testing.T) *bench {
	b := &bench{T: t, b: moq.NewBroadcast(moq.NewCache(0), nil), now: time.Unix(1_800_000_000, 0)}
	b.video = &Track{Video: true, Timescale: 1000, Init: []byte("high")}
	b.low = &Track{Video: true, Timescale: 1000, Init: []byte("low")}
	b.audio = &Track{Timescale: 1000, SampleRate: 48_000, Init: []byte("audio")}
	var err error
	b.w, err = NewWriter(b.b)
	b.check(err)
	b.check(b.w.Tracks(b.now, []*Track{b.video, b.low, b.audio}))
	return b
}

func (b *bench) check(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// play sends a key frame each second, the low rendition first, and the audio late by lag.
func (b *bench) play(length, lag int64) {
	for at := int64(0); at < length+lag; at += 20 {
		if at%40 == 0 && at < length {
			b.check(b.w.Sample(b.now, b.low, Sample{DTS: at, PTS: at, Key: at%1000 == 0, Payload: make([]byte, 1000)}))
			b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Key: at%1000 == 0, Payload: make([]byte, 5000)}))
		}
		if at >= lag {
			b.check(b.w.Sample(b.now, b.audio, Sample{DTS: at - lag, PTS: at - lag, Duration: 20, Key: true, Payload: []byte{1}}))
		}
		b.now = b.now.Add(20 * time.Millisecond)
	}
}

// expect demands that the groups of all tracks start at these times, and that every sample has its usual duration.
func (b *bench) expect(want map[uint64]uint64) {
	b.Helper()
	b.check(b.w.Close())
	for name, duration := range map[string]uint32{"video": 40, "video2": 40, "audio": 20} {
		starts := make(map[uint64]uint64)
		for number, frames := range groups(b, b.b, name) {
			var parts fmp4.Parts
			b.check(parts.Unmarshal(slices.Concat(frames...)))
			starts[number] = parts[0].Tracks[0].BaseTime
			for _, p := range parts {
				if d := p.Tracks[0].Samples[0].Duration; d > duration || d < duration*3/4 {
					b.Errorf("%s: the sample at %d lasts %d ms, want about %d", name, p.Tracks[0].BaseTime, d, duration)
					break
				}
			}
		}
		if !maps.Equal(starts, want) {
			b.Errorf("%s: groups start at %v, want %v", name, starts, want)
		}
	}
}

// TestWriterAlignsGroups: equal numbers cover the same time, whichever track arrives first.
func TestWriterAlignsGroups(t *testing.T) {
	b := newBench(t)
	b.play(3000, 300)
	b.expect(map[uint64]uint64{1: 1000, 2: 2000, 3: 3000})
	var root struct {
		Video struct {
			Renditions map[string]struct{ Bitrate int }
		}
	}
	b.check(json.Unmarshal(catalog(t, b.b), &root))
	if r := root.Video.Renditions; r["video"].Bitrate != 1_000_000 || r["video2"].Bitrate != 200_000 {
		t.Errorf("bitrates %v, want 1000 and 200 kbit/s", r)
	}
}

// TestWriterContinuesAfterRestart: an encoder that is back after 5 s, from time 0, continues 5 s later.
func TestWriterContinuesAfterRestart(t *testing.T) {
	b := newBench(t)
	b.play(1980, 0)
	b.now = b.now.Add(5 * time.Second)
	b.play(2000, 0)
	b.expect(map[uint64]uint64{1: 1000, 2: 2000, 3: 7980, 4: 8980})
}

// TestWriterRestart: so does one that had run too briefly for its times to show it.
func TestWriterRestart(t *testing.T) {
	b := newBench(t)
	b.play(500, 0)
	b.now = b.now.Add(5 * time.Second)
	b.w.Restart()
	b.play(1000, 0)
	b.expect(map[uint64]uint64{1: 1000, 2: 6500})
}

// TestWriterBoundsTracks: a source that changes its format all the time leaves a bounded number of tracks behind.
func TestWriterBoundsTracks(t *testing.T) {
	b := newBench(t)
	names := make(map[string]bool)
	for i := range 2 * maxNames {
		b.check(b.w.Tracks(b.now, []*Track{b.video, {Video: true, Timescale: 1000, Init: []byte{byte(i)}}}))
		names[b.w.tracks[1].name] = true
	}
	if len(names) >= maxNames || len(b.w.retired) > 1 {
		t.Errorf("%d names, %d tracks not ended", len(names), len(b.w.retired))
	}
	if err := b.w.Tracks(b.now, slices.Repeat([]*Track{b.video}, MaxTracks+1)); err == nil {
		t.Error("too many tracks are accepted")
	}
}

// TestWriterNamesItsRun: both catalogs carry one id for the Writer's life, and the next Writer has another.
func TestWriterNamesItsRun(t *testing.T) {
	runs := make(map[string]bool)
	for range 2 {
		b := newBench(t)
		b.play(1500, 0)
		b.w.Restart()
		b.check(b.w.Tracks(b.now, []*Track{b.video}))
		b.check(b.w.Close())
		for _, name := range []string{HangCatalog, MSFCatalog} {
			for _, frames := range groups(t, b.b, name) {
				var root struct{ Run string }
				b.check(json.Unmarshal(frames[0], &root))
				runs[root.Run] = true
			}
		}
	}
	if len(runs) != 2 || runs[""] {
		t.Errorf("runs %v, want one for each of two Writers", runs)
	}
}

// TestWriterWarnsOfLongGroups: once for each, when key frames get further apart than the first two.
func TestWriterWarnsOfLongGroups(t *testing.T) {
	b := newBench(t)
	var kinds []string
	b.w.Warn = func(w Warning) { kinds = append(kinds, w.Kind) }
	for at := int64(0); at < 20_000; at += 40 {
		if at == 6000 && kinds != nil {
			t.Errorf("warnings %v while key frames are 2 s apart", kinds)
		}
		b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Key: at%2000 == 0 && at <= 6000 || at == 14_000, Payload: []byte{1}}))
	}
	if !slices.Equal(kinds, []string{WarnLongGroup, WarnLongGroup}) {
		t.Errorf("warnings %v", kinds)
	}
}

// BenchmarkWriter publishes frames of 2 Mbit/s.
func BenchmarkWriter(b *testing.B) {
	w, err := NewWriter(moq.NewBroadcast(moq.NewCache(16<<20), nil))
	video, now, payload := &Track{Video: true, Timescale: 1000, Init: []byte("init")}, time.Unix(1_800_000_000, 0), make([]byte, 10_000)
	if err == nil {
		err = w.Tracks(now, []*Track{video})
	}
	for at := int64(0); err == nil && b.Loop(); at += 40 {
		err = w.Sample(now.Add(time.Duration(at)*time.Millisecond), video, Sample{DTS: at, PTS: at, Key: at%2000 == 0, Payload: payload})
	}
	if err != nil {
		b.Fatal(err)
	}
}

// TestMSFCatalog: readers of every draft find the init segments, and the version that was asked for.
func TestMSFCatalog(t *testing.T) {
	for version, want := range map[string]any{"": 1.0, "1": 1.0, "draft-02": "draft-02"} {
		b := newBench(t)
		var root struct {
			Version      any
			Tracks       []struct{ InitData, InitRef string }
			InitDataList []struct{ ID, Type, Data string }
		}
		b.check(json.Unmarshal(msfCatalog(b.w.tracks, false, "run", version), &root))
		inits := make(map[string]string)
		for _, init := range root.InitDataList {
			inits[init.Type+" "+init.ID] = init.Data
		}
		if root.Version != want || len(inits) != 3 || len(root.Tracks) != 3 {
			t.Errorf("version %q: %+v", version, root)
		}
		for _, track := range root.Tracks {
			if got := inits["inline "+track.InitRef]; got == "" || got != track.InitData {
				t.Errorf("%s refers to %q, want %q", track.InitRef, got, track.InitData)
			}
		}
	}
}

// A B-frame from before a pause of the input refers to a frame after it. That is no reason for players to buffer more from then on.
func TestJitterLeavesOutAPause(t *testing.T) {
	b := newBench(t)
	for _, at := range [][2]int64{{0, 40}, {40, 120}, {80, 80}, {120, 4200}, {160, 160}, {4200, 4280}, {4240, 4240}} {
		b.check(b.w.Sample(b.now, b.video, Sample{DTS: at[0], PTS: at[1], Key: at[0] == 0, Payload: []byte{1}}))
	}
	b.check(b.w.Close())
	var root hangRoot
	b.check(json.Unmarshal(catalog(t, b.b), &root))
	if got := root.Video.Renditions["video"].Jitter; got != 40 {
		t.Errorf("the jitter is %d ms, want 40", got)
	}
}

// TestSingleRenditionHasBitrates: players and transcoders need them for one rendition too, also if its key frames are rare.
func TestSingleRenditionHasBitrates(t *testing.T) {
	for _, keyInterval := range []int64{2000, 60_000} {
		b := newBench(t)
		b.check(b.w.Tracks(b.now, []*Track{b.video, b.audio}))
		var early uint64
		for at := int64(0); at < 9000; at += 40 {
			b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Key: at%keyInterval == 0, Payload: make([]byte, 5000)}))
			b.check(b.w.Sample(b.now, b.audio, Sample{DTS: at, PTS: at, Duration: 40, Key: true, Payload: make([]byte, 320)}))
			if b.now = b.now.Add(40 * time.Millisecond); at == 400 {
				early = b.w.hang.next
			}
		}
		var root struct {
			Video, Audio struct {
				Renditions map[string]struct{ Bitrate int }
			}
		}
		later := b.w.hang.next - early
		b.check(b.w.Close())
		b.check(json.Unmarshal(catalog(t, b.b), &root))
		if root.Video.Renditions["video"].Bitrate != 1_000_000 || root.Audio.Renditions["audio"].Bitrate != 64_000 || later != 1 {
			t.Errorf("key frames every %d ms: %+v after %d more catalogs, want 1000 and 64 kbit/s after one", keyInterval, root, later)
		}
	}
}

// Readers of hang 04 need "sync" and "lang". The first stays as it was when the clock is corrected.
func TestWriterStatesSyncAndLang(t *testing.T) {
	b := newBench(t)
	b.audio.Language = "de"
	b.play(3000, 0)
	var first, later hangRoot
	b.check(json.Unmarshal(b.w.hangCatalog(), &first))
	if s := first.Sync; s == nil || s.Interval != 1000 || *s.Clock != *first.Clock || first.Audio.Renditions["audio"].Lang != "de" {
		t.Fatalf("catalog %s, want the clock and an interval of 1000 in sync, and lang", b.w.hangCatalog())
	}
	for at := int64(3000); at < 5000; at += 40 { // faster than real time
		b.now = b.now.Add(30 * time.Millisecond)
		b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Key: at%1000 == 0, Payload: []byte{1}}))
	}
	b.check(b.w.Close())
	b.check(json.Unmarshal(catalog(t, b.b), &later))
	if *later.Clock == *first.Clock || *later.Sync.Clock != *first.Clock {
		t.Errorf("clock %v and sync.clock %v after %v, want only the first corrected", later.Clock, later.Sync.Clock, first.Clock)
	}
}
