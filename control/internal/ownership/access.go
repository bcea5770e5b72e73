package ownership

import (
	"math"
	"slices"
)

// Period is a span of time in Unix milliseconds, without its end.
type Period struct{ From, Until int64 }

// Forever is the end of a period that goes on.
const Forever = math.MaxInt64

// Choice is what an owner has decided about one recording.
type Choice struct {
	Public bool
	At     int64 // Unix milliseconds
}

// IsPublic reports whether anybody may watch a recording once its stream is public. It keeps the access that it was made under, so
// a single moment in one of the stream's private periods makes it private. An owner who opens it opens what has been recorded
// so far. choice may be nil.
func IsPublic(recorded Period, choice *Choice, private []Period) bool {
	if choice != nil {
		if !choice.Public || recorded.Until <= choice.At {
			return choice.Public
		}
		recorded.From = choice.At
	}
	return !slices.ContainsFunc(private, func(p Period) bool { return p.From <= max(recorded.From, recorded.Until) && recorded.From < p.Until })
}
