package media

import (
	"math"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// edit is what an edit list (ISO/IEC 14496-12, section 8.6.6) shows of a track, in the track's units.
type edit struct {
	shift    int64 // from the media's time to the film's
	from, to int64 // in the media's time
	pieces   int   // more than one is not followed: all from the first to the last is shown
}

func parseEdit(elst []byte, movieScale, trackScale uint32) edit {
	e := edit{from: math.MinInt64, to: math.MaxInt64}
	f, size, _ := cmaf.FullBox(elst)
	for n := f.Uint32(); n > 0 && movieScale > 0 && len(f.Rest) >= 2*size+4; n-- {
		duration, start := rescale(int64(f.Uint(size)), int64(movieScale), int64(trackScale)), f.Uint(size)
		f.Take(4) // rate
		if empty := start>>(8*size-1) != 0; empty {
			if e.pieces == 0 {
				e.shift += duration
			}
			continue
		}
		end := int64(start) + duration
		if duration <= 0 || end < 0 { // as long as the media
			end = math.MaxInt64
		}
		if e.pieces++; e.pieces == 1 {
			e.shift, e.from, e.to = e.shift-int64(start), int64(start), end
		}
		e.from, e.to = min(e.from, int64(start)), max(e.to, end)
	}
	return e
}

// nearKey is how much of the start of an edit is given up in order to begin with a key frame.
const nearKey = 250 * time.Millisecond

// cut is the samples of a table that an edit needs, by their numbers.
type cut struct {
	first, last uint32
	// squeeze divides the times before the edit, if pictures there are needed to decode those that it shows: each then lasts about
	// one unit. Neither CMAF nor a catalog can say that a picture is hidden. 0 = none are needed.
	squeeze int64
	over    bool // pictures behind the end of the edit are needed to decode some before it
	late    bool // it begins at a key frame just after the edit does
}

// findCut walks a copy of a table, up to a number of samples.
func findCut(t sampleTable, limit int64) (c cut) {
	var key, nextKey uint32 // the last key frame up to the start of the edit, and the first one that is near behind it
	behind := false         // a sample has been behind the end
	hidden, shortest := false, int64(math.MaxUint32)
	for t.number < t.count && int64(t.number) < limit {
		s := t.timing()
		end := s.PTS + int64(s.Duration)
		switch {
		case s.PTS >= t.edit.to:
			behind = true
			continue
		case !t.video && end < t.edit.from: // the packet that ends there primes the decoder
			c.first = t.number + 1
		case !t.video:
		case (s.Key || t.number == 1) && s.PTS <= t.edit.from: // decoding can begin no earlier than the first
			key, hidden, shortest = t.number, end <= t.edit.from, max(int64(s.Duration), 1)
		case s.Key && nextKey == 0 && hidden && t.time(s.PTS-t.edit.from) <= nearKey:
			nextKey = t.number
		case s.PTS < t.edit.from:
			shortest = min(shortest, max(int64(s.Duration), 1))
		}
		c.last, c.over = t.number, behind
	}
	switch {
	case nextKey > 0:
		c.first, c.late = nextKey, true
	case hidden:
		c.first, c.squeeze = key, shortest
	case t.video:
		c.first = key
	}
	return c
}

// apply moves what is before the start of an edit up to there.
func (c cut) apply(from int64, s *Sample) {
	if c.squeeze == 0 {
		return
	}
	if s.PTS < from {
		s.PTS, s.Duration = from-1+(s.PTS-from+1)/c.squeeze, 1
	}
	if s.DTS < from {
		s.DTS = from - 1 + (s.DTS-from+1)/c.squeeze
	}
}
