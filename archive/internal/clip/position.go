package clip

import (
	"context"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay/position"
)

// timestampAt converts a date by the group that was live closest to it, because the publisher's clock drifts.
func timestampAt(ctx context.Context, run *store.Run, date int64) (time.Duration, error) {
	e := run.Extent()
	near := min(max(date, e.First), e.Last)
	var found time.Duration
	distance := int64(math.MaxInt64)
	for _, t := range run.Tracks() {
		if t.Format().Kind == "" {
			continue
		}
		groups, err := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool {
			return e.First-store.Recent.Milliseconds() <= near && near <= e.Last+time.Hour.Milliseconds()
		}})
		if err != nil {
			return 0, err
		}
		for _, g := range groups {
			if d := max(g.Date-date, date-g.Date); d < distance {
				limit := position.MaxOffset.Milliseconds()
				found, distance = t.Time(g.Timestamp)+time.Duration(min(max(date-g.Date, -limit), limit))*time.Millisecond, d
			}
		}
	}
	if distance == math.MaxInt64 {
		return 0, ErrEmpty
	}
	return found, nil
}
