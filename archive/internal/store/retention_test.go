package store

import (
	"os"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestRetentionByAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, _ := open(t, dir, Options{})
		w := video(t, s, "cam", "run")
		policy := Policy{Limits: Limits{Age: 5*time.Minute + time.Second}}
		s.Apply(t.Context(), policy)
		record(t, w, 10, 20, time.Minute)
		s.Retain(t.Context(), policy)
		expectGroups(t, w.Track, 15, 20)
		if stored(t, w.Track, 10) != 2 {
			t.Error("a viewer who was told of a group cannot read it any more")
		}
		time.Sleep(Grace)
		s.Retain(t.Context(), policy)
		if got := len(chunkFiles(t, dir)); stored(t, w.Track, 14) != 0 || got != 5 {
			t.Errorf("%d chunks are left after the grace, want 5", got)
		}

		again, _ := open(t, crashed(t, dir), Options{})
		again.Apply(t.Context(), policy)
		expectGroups(t, again.Run("cam", "").Track("video"), 17, 20)
		if zero := again.Run("cam", "").Zero(); zero != 10*time.Second {
			t.Errorf("positions count from %v", zero)
		}

		check(t, w.Close())
		check(t, w.run.End())
		for range 2 {
			time.Sleep(time.Hour)
			s.Retain(t.Context(), policy)
		}
		if left := must[[]string](t)(s.folders(".")); len(left) != 0 || len(s.All()) != 0 {
			t.Errorf("left of the run: %v, %v", left, s.All())
		}
	})
}

func TestRetentionByBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := open(t, t.TempDir(), Options{})
		a1, a2, b := video(t, s, "a/1", "run"), video(t, s, "a/2", "run"), video(t, s, "b/1", "run")
		record(t, b, 100, 104, time.Minute)
		record(t, a1, 100, 104, time.Minute)
		record(t, a2, 100, 104, time.Minute)
		size := b.Extent().Bytes / 4 // of each chunk
		policy := Policy{Accounts: map[string]Limits{"a": {Bytes: 3 * size}}}
		s.Retain(t.Context(), policy)
		expectGroups(t, a1.Track, 0, 0)
		expectGroups(t, a2.Track, 101, 104)
		expectGroups(t, b.Track, 100, 104) // the oldest, but of another account

		policy.Bytes = 4 * size
		s.Retain(t.Context(), policy)
		expectGroups(t, a2.Track, 101, 104)
		expectGroups(t, b.Track, 103, 104)
	})
}

func TestClockStepsADay(t *testing.T) {
	for _, step := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var offset time.Duration
			s, _ := open(t, t.TempDir(), Options{Clock: func() time.Time { return time.Now().Add(offset) }})
			w := video(t, s, "cam", "run")
			record(t, w, 0, 40, time.Second)
			offset = step
			record(t, w, 40, 80, time.Second)
			s.Retain(t.Context(), Policy{Limits: Limits{Age: time.Hour}})
			expectGroups(t, w.Track, 0, 80)
			groups := must[[]Group](t)(w.Groups(t.Context(), Query{}))
			if length := groups[79].Date - groups[0].Date; length != 79_000 {
				t.Errorf("after a step of %v, 79 groups last %d ms", step, length)
			}
			check(t, w.Close())
			if next := must[*Run](t)(s.Begin("cam", "next")); s.Run("cam", "") != next {
				t.Errorf("after a step of %v the next run is not the newest", step)
			}
		})
	}
}

// TestManyChunks counts what is read. The long form has 100,000 chunks: 35 days.
func TestManyChunks(t *testing.T) {
	testtool.SlowWithRace(t)
	chunks := uint64(600)
	if testtool.Long {
		chunks = 100_000
	}
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, _ := open(t, dir, Options{})
		w := video(t, s, "cam", "run")
		record(t, w, 0, chunks, chunkTime)
		check(t, s.Close()) // as if it were killed
		for _, file := range chunkFiles(t, dir) {
			check(t, os.Truncate(file, 0)) // so that a look at any of them shows
		}

		s, log := open(t, dir, Options{})
		track := s.Run("cam", "").Track("video")
		if e, reads := track.Extent(), s.Counters.IndexReads.Load(); e.Groups != int(chunks) || reads > 1 {
			t.Errorf("start and listing find %d groups, and read %d indexes", e.Groups, reads)
		}
		s.Retain(t.Context(), Policy{Limits: Limits{Age: time.Duration(chunks-10) * chunkTime, Bytes: track.Extent().Bytes - 2000}})
		if e, reads := track.Extent(), s.Counters.IndexReads.Load(); e.Groups > int(chunks-10) || e.Groups < int(chunks-30) || reads > 2 {
			t.Errorf("retention leaves %d groups, and reads %d indexes", e.Groups, reads)
		}
		if log.Count("\n") != log.Count("recording deleted") {
			t.Errorf("log:\n%s", log)
		}
	})
}

// TestRetentionCopiesNoHistory counts what a pass allocates for pages that no limit reaches. With a copy of each, a
// large archive spends its time collecting garbage, and requests wait for that.
func TestRetentionCopiesNoHistory(t *testing.T) {
	const pages, maxBytesPerPage = 20_000, 32
	s, _ := open(t, t.TempDir(), Options{})
	w := video(t, s, "cam", "run")
	check(t, w.Close())
	now := time.Now().UnixMilli()
	for n := range int64(pages) {
		extent := Extent{Bytes: 1, Groups: 1, First: now, Last: now}
		w.state.Pages = append(w.state.Pages, &page{Number: n, Chunks: 1, Extent: extent})
	}
	policy := Policy{Limits: Limits{Age: time.Hour, Bytes: 2 * pages}, MinFree: 1}
	s.Retain(t.Context(), policy) // saves the manifests

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s.Retain(t.Context(), policy)
	runtime.ReadMemStats(&after)
	if got := (after.TotalAlloc - before.TotalAlloc) / pages; got > maxBytesPerPage {
		t.Errorf("a pass allocates %d bytes for each page, want at most %d", got, maxBytesPerPage)
	}
	if slices.ContainsFunc(w.state.Pages[1:], func(p *page) bool { return p.notes != nil }) {
		t.Error("a pass leaves notes on pages that no limit reaches")
	}
	if got := w.Extent().Groups; got != pages {
		t.Errorf("%d groups are left, want all %d", got, pages)
	}
}
