package position

import (
	"strconv"
	"strings"
	"time"
)

// Range is the part of a run or timeline that the token of a clip opens. Either end may be unset.
type Range struct{ From, To Position }

// Reversed reports whether the range is empty in every recording. Ends of different kinds can be compared only in a given one.
func (r Range) Reversed() bool {
	switch from, to := r.From, r.To; {
	case !from.Set || !to.Set || from.FromEnd != to.FromEnd || from.Date.IsZero() != to.Date.IsZero():
		return false
	case !from.Date.IsZero():
		return !from.Date.Before(to.Date)
	case from.FromEnd:
		return from.Offset <= to.Offset
	default:
		return from.Offset >= to.Offset
	}
}

// runSuffix and timelineSuffix end the segments that stand for a range of a run, and of a timeline.
const runSuffix, timelineSuffix = "clip", "timeline"

// Segment returns what a token grants below a broadcast's ".rewind" in place of the run's replay: RUN.FROM.TO.clip. Nothing is
// published there, so a server that does not know ranges gives the token nothing.
func (r Range) Segment(run string) string { return r.segment(run, runSuffix) }

// TimelineSegment is Segment for a range of a timeline, which may be all of it: ID.FROM.TO.timeline.
func (r Range) TimelineSegment(id string) string { return r.segment(id, timelineSuffix) }

func (r Range) segment(id, suffix string) string {
	return strings.Join([]string{id, r.From.encode(), r.To.encode(), suffix}, ".")
}

// ParseSegment undoes [Range.Segment]. ok is false for any other text.
func ParseSegment(segment string) (run string, r Range, ok bool) {
	return parseSegment(segment, runSuffix)
}

// ParseTimelineSegment undoes [Range.TimelineSegment]. ok is false for any other text.
func ParseTimelineSegment(segment string) (id string, r Range, ok bool) {
	return parseSegment(segment, timelineSuffix)
}

func parseSegment(segment, suffix string) (id string, r Range, ok bool) {
	parts := strings.Split(segment, ".")
	if len(parts) != 4 || parts[0] == "" || parts[3] != suffix {
		return "", r, false
	}
	from, validFrom := decode(parts[1])
	to, validTo := decode(parts[2])
	return parts[0], Range{from, to}, validFrom && validTo
}

// encode returns "", or a letter for the kind of position and microseconds.
func (p Position) encode() string {
	switch {
	case !p.Set:
		return ""
	case !p.Date.IsZero():
		return "t" + strconv.FormatInt(p.Date.UnixMicro(), 10)
	case p.FromEnd:
		return "e" + strconv.FormatInt(p.Offset.Microseconds(), 10)
	}
	return "s" + strconv.FormatInt(p.Offset.Microseconds(), 10)
}

func decode(text string) (p Position, ok bool) {
	if text == "" {
		return p, true
	}
	micros, err := strconv.ParseInt(text[1:], 10, 64)
	switch {
	case err != nil || micros < 0:
		return p, false
	case text[0] == 't':
		return Position{Set: true, Date: time.UnixMicro(micros).UTC()}, true
	}
	p = Position{Set: true, Offset: time.Duration(micros) * time.Microsecond, FromEnd: text[0] == 'e'}
	return p, micros <= MaxOffset.Microseconds() && (text[0] == 's' || p.FromEnd)
}
