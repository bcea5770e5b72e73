package hlsindex

import "time"

// Join appends to a list of consecutive records those of more that come after it. Records that are missing between the two become
// gaps of at most the target duration, and so does the last of the list, whose end is unknown. If more than maxMissing are, ok is
// false and the list is unchanged.
func Join(list, more []*Record, target time.Duration, maxMissing uint64) (joined []*Record, ok bool) {
	if len(list) == 0 {
		return more, true
	}
	last := list[len(list)-1]
	for len(more) > 0 && more[0].Sequence <= last.Sequence {
		more = more[1:]
	}
	if len(more) == 0 || last.End {
		return list, true
	}
	after := *more[0]
	gaps := after.Sequence - last.Sequence
	switch {
	case gaps == 1 && after.follows(last) == nil:
		return append(list, more...), true
	case gaps > maxMissing:
		return list, false
	}
	length := min(max((after.Date-last.Date)/int64(gaps), 1), target.Milliseconds())
	units := max(Units(time.Duration(length)*time.Millisecond, last.Timescale), 1)
	for range gaps - 1 {
		gap := *last
		gap.Sequence, gap.DTS, gap.Date, gap.Duration = last.Sequence+1, last.DTS+units, last.Date+length, new(int64)
		gap.Previous = Summary{End: gap.DTS}
		if gap.Discontinuity < after.Discontinuity {
			gap.Discontinuity++
		}
		list, last = append(list, &gap), &gap
	}
	after.Previous = Summary{End: last.DTS + units}
	return append(append(list, &after), more[1:]...), true
}
