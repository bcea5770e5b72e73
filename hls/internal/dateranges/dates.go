package dateranges

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// MaxLead is how long before its time an event is listed at the earliest. The dates of segments follow the source's
// clock by up to 500 ppm, and that of a range must not change, so it could be off by more than half a frame otherwise.
const MaxLead = 30 * time.Second

// Index is what is known of the rendition by which the events of a run are dated.
type Index struct {
	Records []*hlsindex.Record // at least one
	Target  time.Duration
	Skew    time.Duration // see [hlsindex.Rendition]
	Closed  bool          // no record follows
}

// Date gives their dates to the events that are near enough, and reports whether there were any.
//
// Each segment maps times to dates slightly differently, and all servers are to choose the same one without waiting for
// it. That is the last to begin more than a segment's length before the event was announced.
func (b *Book) Date(x Index) (changed bool) {
	const overrun = time.Second / 2 // of a segment
	all := stretches(x.Records)
	for _, t := range b.tracks {
		for _, e := range t.events {
			if e.dated {
				continue
			}
			which := nearest(all, e.arrived.UnixMilli())
			records := all[which]
			announced := min(max(e.written, e.time-MaxLead), e.time) - x.Skew
			limit := (announced - x.Target - overrun).Milliseconds()
			after := sort.Search(len(records), func(i int) bool { return records[i].PTS > limit })
			if after == len(records) && which == len(all)-1 && !x.Closed {
				continue
			}
			r := anchor(records, max(after-1, 0))
			e.date, e.dated, changed = r.Date+(e.time-x.Skew).Milliseconds()-r.PTS, true, true
		}
	}
	return changed
}

// stretches splits records wherever their timestamps go back.
func stretches(records []*hlsindex.Record) (all [][]*hlsindex.Record) {
	from := 0
	for i := 1; i < len(records); i++ {
		if records[i].Restarted && records[i].Start() < records[i-1].Start() {
			all, from = append(all, records[from:i]), i
		}
	}
	return append(all, records[from:])
}

// nearest returns the index of the stretch that was live closest to a date.
func nearest(stretches [][]*hlsindex.Record, date int64) (found int) {
	least := int64(math.MaxInt64)
	for i, records := range stretches {
		end := int64(math.MaxInt64)
		if i+1 < len(stretches) {
			end = stretches[i+1][0].Date
		}
		if distance := max(records[0].Date-date, date-end, 0); distance <= least {
			found, least = i, distance
		}
	}
	return found
}

// anchor returns the nearest record up to an index that begins with a key frame: only that frame is shown at the
// record's date.
func anchor(records []*hlsindex.Record, index int) *hlsindex.Record {
	exact := func(r *hlsindex.Record) bool { return r.BeginsGroup() && !r.Gap() }
	for _, r := range slices.Backward(records[:index+1]) {
		if exact(r) {
			return r
		}
	}
	if i := slices.IndexFunc(records, exact); i >= 0 {
		return records[i]
	}
	return records[index]
}
