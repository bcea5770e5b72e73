package live

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

func TestFirstSegmentSince(t *testing.T) {
	// Segments 10 to 15 last 2 s each, by a publisher whose clock is wrong. It has paused for 20 s after segment 11.
	now, m := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC), playlist.Media{Target: 2 * time.Second}
	dates := []int64{0, 2000, 24_000, 26_000, 28_000, 30_000, 32_000}
	for i := range 6 {
		record, next := &hlsindex.Record{Sequence: uint64(10 + i), Date: dates[i]}, &hlsindex.Record{Date: dates[i+1]}
		m.Segments = append(m.Segments, playlist.Segment{Record: record, Next: next, Duration: 2 * time.Second, Completed: now})
	}
	for ago, want := range map[int]uint64{1: 16, 5: 15, 11: 12, 30: 12, 33: 11, 40: 10, 100: 0} {
		if got := firstSince(&m, now.Add(-time.Duration(ago)*time.Second), 16*time.Second); got != want {
			t.Errorf("public for %d s: the first segment is %d, want %d", ago, got, want)
		}
	}
}
