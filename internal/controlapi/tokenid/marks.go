package tokenid

import (
	"strconv"
	"strings"
	"time"
)

// The random text of an id may follow marks, each of which ends with a hyphen. The marks of publishers and clips come first.
const (
	endMark      = "e" // and Unix seconds in base 36
	offAirMark   = "a"
	keptMark     = "k"
	noHLSMark    = "n"
	operatorMark = "o"
	rewindMark   = "r"
	showMark     = "s" // and AllShows, or a timeline's id without timelinePrefix
)

// WithEnd marks the random text of a token that no renewal takes beyond a time; zero = there is none. The id is signed, so
// the end holds even while the API cannot read its store.
func WithEnd(random string, end time.Time) string {
	if end.IsZero() {
		return random
	}
	return endMark + strconv.FormatInt(end.Unix(), 36) + "-" + random
}

// End returns the time that [WithEnd] has put into an id; zero = none.
func End(id string) time.Time {
	value, _ := mark(id, endMark)
	seconds, err := strconv.ParseInt(value, 36, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

// WithoutHLS marks the random text of a viewer's token for a stream that gets no HLS. An HLS server goes by the mark until the API
// has told it about the stream.
func WithoutHLS(random string) string { return noHLSMark + "-" + random }

// LacksHLS reports whether an id has that mark.
func LacksHLS(id string) bool {
	_, found := mark(id, noHLSMark)
	return found
}

// ForOperator marks the random text of a clip's token that an operator has asked for. The account's quota does not stop it.
func ForOperator(random string) string { return operatorMark + "-" + random }

// IsOperators reports whether an id has that mark.
func IsOperators(id string) bool {
	_, found := mark(id, operatorMark)
	return found
}

// ForKept marks the random text of a clip's token that an operator has asked for after its account was deleted.
func ForKept(random string) string { return keptMark + "-" + random }

// IsKept reports whether an id is that of a clip with that mark.
func IsKept(id string) bool {
	_, found := mark(id, keptMark)
	return found && IsClip(id)
}

// WithRewind marks the random text of a viewer's token that may rewind, although the others of its stream may not.
func WithRewind(random string) string { return rewindMark + "-" + random }

// HasRewind reports whether an id has that mark.
func HasRewind(id string) bool {
	_, found := mark(id, rewindMark)
	return found
}

// WithOffAir marks the random text of a clip's token that also opens what its run has sent as a standby.
func WithOffAir(random string) string { return offAirMark + "-" + random }

// HasOffAir reports whether an id has that mark.
func HasOffAir(id string) bool {
	_, found := mark(id, offAirMark)
	return found
}

// AllShows stands for every recording of a stream, in place of the id of one timeline.
const AllShows = "all"

const timelinePrefix = "tl_"

// WithShow marks the random text of a viewer's token that is granted a show by name: the id of a timeline, or [AllShows].
func WithShow(random, show string) string {
	if show == "" {
		return random
	}
	return showMark + strings.TrimPrefix(show, timelinePrefix) + "-" + random
}

// Show returns the name that [WithShow] has put into an id; "" = none.
func Show(id string) string {
	show, found := mark(id, showMark)
	if !found || show == AllShows {
		return show
	}
	return timelinePrefix + show
}

// mark returns the rest of the mark that begins with a letter, and whether the id has one.
func mark(id, letter string) (value string, found bool) {
	rest := id[strings.IndexByte(id, '.')+1:]
	for {
		one, after, isMark := strings.Cut(rest, "-")
		if !isMark {
			return "", false
		}
		if value, found = strings.CutPrefix(one, letter); found {
			return value, true
		}
		rest = after
	}
}

// SameMarks reports whether two ids differ only in their random text.
func SameMarks(a, b string) bool {
	prefix := func(id string) string { return id[:strings.LastIndexAny(id, ".-")+1] }
	return prefix(a) == prefix(b) && Seat(a) == Seat(b)
}
