package client

import "github.com/moqmesh/moqmesh/internal/ordered"

// Gap is groups of a track that a reader does not get, or the rest of one.
type Gap struct {
	First, Last uint64 // numbers of groups, both included
	Frame       int    // the first frame that First lacks; those before it were yielded
	Reason      GapReason
}

// GapReason is why there is a gap. Later versions may add reasons.
type GapReason string

const (
	// GapMissing groups have not arrived by the deadline, and could not be fetched.
	GapMissing GapReason = "missing"
	// GapReset means that the group broke off, and was not sent again.
	GapReset GapReason = "reset"
	// GapExpired groups are older than the maximum age, or were evicted from the cache.
	GapExpired GapReason = "expired"
	// GapOverflow means that more than [ReadOptions.MaxBytes] was waiting for the groups.
	GapOverflow GapReason = "overflow"
	// GapUnused numbers are no loss, as far as the reader can tell: the publisher does not count up by one. The reader
	// concludes that after three gaps in a row, and then no longer waits. Numbers that the publisher declares unused
	// are not reported at all.
	GapUnused GapReason = "unused"
	// GapBeforeStart groups precede the first that a reader gets. [ReadOptions] do not report them.
	GapBeforeStart GapReason = "before-start"
	// GapNewPublisher means that another publisher has taken over, with numbers of its own, so nobody can tell what is
	// missing. First and Last are the group with which the track continues. [ReadOptions] do not report it.
	GapNewPublisher GapReason = "new-publisher"
	// GapBrokenOff means that the relay or the publisher is gone, and the track was not resumed within the maximum age.
	// Whatever followed the last frame may be missing; First and Last are the group that was due. No frame carries this
	// reason: it goes to OnGap in [Options], once for each break.
	GapBrokenOff GapReason = "broken-off"
)

func gapOf(g ordered.Gap) Gap {
	return Gap{First: g.First, Last: g.Last, Frame: g.Frame, Reason: GapReason(g.Reason.String())}
}
