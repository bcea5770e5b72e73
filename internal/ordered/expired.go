package ordered

import "time"

// A group that is reset as too old may only have been so for a relay's cache or its other readers. Or the line is
// congested, so that the reader has not seen the newest groups yet and underrates the age. Then a fetch would make the
// groups that wait expire as well. Time tells the two apart: on a congested line the group is soon too old here too.

// dispute is what an ordered reader knows of groups that were reset as too old.
type dispute struct {
	slot   *slot   // the one whose fetch is put off; nil = none
	source *source // the arrival of it that was reset
	below  uint64  // groups below it had arrived when one stayed young enough to be fetched, so they need not wait
}

// resetAsExpired decides whether and when an ordered reader fetches such a group. Nobody has those that are too old for
// the track, and asking for each would take a round trip.
func (r *Reader) resetAsExpired(now time.Time, s *slot) {
	switch {
	case !r.opts.FetchExpired || r.supply.outdated(s.Source):
		s.NeverFetch()
	case r.opts.Patient:
	case s.Frame() > 0: // the next group may take long to show its age
		s.NeverFetch()
	case s.Group() >= r.dispute.below:
		s.FetchAt(now.Add(r.opts.FetchAfter))
		r.dispute.slot, r.dispute.source = s, s.Source
	}
}

// settleDispute gives up the group whose fetch is put off, if it has become too old.
func (r *Reader) settleDispute() {
	switch d := r.dispute; {
	case d.slot == nil:
		return
	case d.slot.Source.fetch != nil:
		r.dispute.below, _, _ = r.track.Largest()
	case d.slot.Source != d.source: // it was sent again
	case r.supply.outdated(d.source):
		d.slot.NeverFetch()
	default:
		return
	}
	r.dispute.slot, r.dispute.source = nil, nil
}
