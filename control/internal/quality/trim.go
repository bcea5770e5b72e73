package quality

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// trimBatches is how many transactions may evict from a room at a time. They delete more rows than are saved meanwhile.
const trimBatches = 2 * int(lanes)

// roomsOf divides the bytes that evidence may take.
func roomsOf(total int64) [store.Rooms]int64 {
	return [store.Rooms]int64{store.StreamRoom: total / 4, store.ViewerRoom: total / 2, store.UnverifiedRoom: total / 4}
}

// trim evicts rows from the rooms that are too full. Saving never waits for room, since the answer about now matters most.
func (r *Recorder) trim(ctx context.Context, now time.Time) error {
	for range trimBatches {
		used, err := r.cfg.Store.Used(ctx)
		if err != nil {
			return err
		}
		evicted := false
		for room, limit := range r.rooms {
			if used[room] <= limit {
				continue
			}
			rows, err := r.cfg.Store.Evict(ctx, store.Room(room), used[room]-limit, batchRows)
			if err != nil {
				return err
			}
			if rows > 0 {
				evicted = true
				r.refuse(now, StoreFull, rows)
			}
		}
		if !evicted {
			break
		}
	}
	return nil
}
