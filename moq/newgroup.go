package moq

import "time"

const (
	// newGroupInterval is the shortest time between two requests for a new group that go to the source. Each costs all
	// viewers a key frame.
	newGroupInterval = 500 * time.Millisecond
	// newGroupTimeout is how long a request that was not answered stands for later ones. It may have been lost with its route.
	newGroupTimeout = 2 * time.Second
)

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
