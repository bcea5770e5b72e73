package moq

import (
	"math"
	"time"
)

const (
	// newGroupInterval is the shortest time between two requests for a new group that go to the source. Each costs all
	// viewers a key frame.
	newGroupInterval = 500 * time.Millisecond
	// newGroupTimeout is how long a request that was not answered stands for later ones. It may have been lost with its route.
	newGroupTimeout = 2 * time.Second
)

// Refresh is when a publisher starts a new group for a viewer, who can then begin without the rest of the current one.
type Refresh struct {
	// Ratio, if set, restricts that to groups whose later frames have more than so many times the bytes of the first.
	Ratio Limit
	// IntervalMillis is the least time between such groups. If it is set, a viewer who asks gets one whatever the ratio.
	IntervalMillis Limit
}

// RefreshOnRequest is for a publisher that starts a group if a viewer asks, but not because one joins.
var RefreshOnRequest = Refresh{Limit{true, math.MaxUint32}, Limit{true, uint64(newGroupInterval / time.Millisecond)}}

// Offered reports whether the publisher ever does.
func (r Refresh) Offered() bool { return r.Ratio.Set || r.IntervalMillis.Set }

// Refresh calls [Track.RequestGroup] if the track's info says so: for a viewer who joins at the newest group or, if wanted is set,
// who asks for a group from that number on.
func (t *Track) Refresh(wanted Limit) {
	t.mu.Lock()
	defer t.mu.Unlock()
	edge := t.edgeLocked()
	if t.info == nil || !t.info.Refresh.Offered() || edge == nil || wanted.Set && wanted.V < t.request.reached {
		return
	}
	rule, data := t.info.Refresh, edge.storage()
	if rule.Ratio.Set && (!wanted.Set || !rule.IntervalMillis.Set) {
		if len(data.frames) < 2 || uint64(data.size)-uint64(data.frames[1].start) <= rule.Ratio.V*uint64(data.frames[0].size) {
			return
		}
	}
	t.requestGroupLocked(t.request.reached)
}

// groupRequest merges the readers' requests for a new group, by the rules for NEW_GROUP_REQUEST in MoQ Transport.
// Guarded by Track.mu.
type groupRequest struct {
	reached     uint64 // one past the highest group that has begun
	pending     Limit  // not sent yet
	outstanding Limit  // sent, and no group has begun since
	sent        time.Time
}

// begun is called for each group that arrives. The first may be an old one, so it answers no request that is pending.
func (r *groupRequest) begun(sequence uint64) {
	if sequence < r.reached {
		return
	}
	if r.pending.V <= sequence && (r.reached > 0 || r.pending.V > 0) {
		r.pending = Limit{}
	}
	r.reached, r.outstanding = sequence+1, Limit{}
}

// RequestGroup asks the publisher to start a new group. next is one past the highest group that the reader knows, or 0.
func (t *Track) RequestGroup(next uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.requestGroupLocked(next)
}

func (t *Track) requestGroupLocked(next uint64) {
	r := &t.request
	if next != 0 && next < r.reached {
		return
	}
	r.pending = Limit{Set: true, V: max(r.pending.V, next)}
	if f := t.feeds.newest(); f != nil {
		f.signal()
	}
}

// HoldForNewGroup is Hold with [Track.RequestGroup]. If that opens the track, the source finds the request there.
func (b *Broadcast) HoldForNewGroup(key TrackKey, next uint64) (*Track, error) {
	return b.hold(key, func(t *Track) { t.requestGroupLocked(next) })
}

// TakeGroupRequest returns a request for a new group that the feed has to send now. The channel of Demand signals
// requests. If wait is not zero, one is due after that time.
func (w *TrackWriter) TakeGroupRequest(now time.Time) (next Limit, wait time.Duration) {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	r := &w.t.request
	switch since := now.Sub(r.sent); {
	case !r.pending.Set || w.feed != w.t.feeds.newest():
	case r.outstanding.Set && r.outstanding.V >= r.pending.V && since < newGroupTimeout:
		r.pending = Limit{}
	case since < newGroupInterval:
		wait = newGroupInterval - since
	default:
		next, r.outstanding, r.pending, r.sent = r.pending, r.pending, Limit{}, now
	}
	return next, wait
}
