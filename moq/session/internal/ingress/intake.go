package ingress

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Intake keeps track of what arrives for one of our subscriptions. S identifies a stream.
type Intake[S comparable] struct {
	// Floor is the lowest group requested; LiveEdge if that is the newest.
	Floor uint64

	begun   chan struct{} // closed when the first group arrives
	changed chan struct{} // has a token when something arrived or a stream ended

	mu      sync.Mutex     // guards what follows
	open    map[S]struct{} // streams being read
	closed  bool           // the track has no readers any more
	cut     bool           // a group broke off because the session ended
	skips   bool           // see MayHaveSkipped
	count   uint64         // streams and datagrams that arrived
	lowest  uint64         // lowest group that arrived; MaxUint64 before the first
	earlier bool           // FetchEarlier has started
}

// LiveEdge is higher than any group.
const LiveEdge = math.MaxUint64

// NewIntake is for a subscription that requests the groups from floor on.
func NewIntake[S comparable](floor uint64) *Intake[S] {
	return &Intake[S]{
		Floor: floor, lowest: math.MaxUint64, open: make(map[S]struct{}),
		begun: make(chan struct{}), changed: make(chan struct{}, 1),
	}
}

// Begin adds a stream with data of a group, until End is called. It returns false if the track has
// no readers any more.
func (k *Intake[S]) Begin(group uint64, stream S) bool {
	k.Arrived(group)
	k.mu.Lock()
	closed := k.closed
	if !closed {
		k.open[stream] = struct{}{}
	}
	k.mu.Unlock()
	k.Count(1) // last, so that whoever waits for the last stream finds it open
	return !closed
}

// End removes a stream. cut: it broke off because the session ended.
func (k *Intake[S]) End(stream S, cut bool) {
	k.mu.Lock()
	delete(k.open, stream)
	k.cut = k.cut || cut
	k.mu.Unlock()
	k.signal()
}

// Arrived records that a group has arrived.
func (k *Intake[S]) Arrived(group uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.lowest == math.MaxUint64 {
		close(k.begun)
	}
	k.lowest = min(k.lowest, group)
}

// Count adds n to what has arrived.
func (k *Intake[S]) Count(n uint64) {
	k.mu.Lock()
	k.count += min(n, math.MaxUint64-k.count)
	k.mu.Unlock()
	k.signal()
}

func (k *Intake[S]) signal() {
	select {
	case k.changed <- struct{}{}:
	default:
	}
}

// Begun is closed when the first group arrives.
func (k *Intake[S]) Begun() <-chan struct{} { return k.begun }

// Stop refuses further streams and stops the open ones, because of err if that is not nil. If the
// session has ended, they are left to end with it: stopping them would look as if we had given them
// up, and they would not continue over another route.
func (k *Intake[S]) Stop(err error, stop func(S)) {
	k.mu.Lock()
	k.closed = true
	reading := slices.Collect(maps.Keys(k.open))
	k.mu.Unlock()
	for _, s := range reading {
		if !core.Ended(err) {
			stop(s)
		}
	}
}

// Grace is how long after the end of a subscription data can still arrive, if the peer does not say
// how much there is.
const Grace = time.Second

// GraceFor is the same for data that the peer should have counted, on a connection with this
// round-trip time.
func GraceFor(rtt time.Duration) time.Duration {
	return min(max(4*rtt, 100*time.Millisecond), Grace)
}

// skippedWait is how long nothing must have arrived until missing groups count as skipped. It is less than the 5 s for which
// a publisher keeps its session open after the end of a track: without the session, the track would count as broken.
const skippedWait = 3 * time.Second

// MayHaveSkipped tells Settle that missing groups need not be on their way: the peer does not say which it has skipped.
func (k *Intake[S]) MayHaveSkipped() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.skips = true
}

// Settle waits for data in flight after the peer has ended the subscription. New streams may arrive
// for the track's maximum age, but at least for Grace; open ones are read to their end. rest
// reports whether announced data is missing, and how long nothing must have arrived to conclude
// that there is no more. Settle returns an error if data was lost because the session ended. ctx is
// the session's.
func (k *Intake[S]) Settle(ctx context.Context, maxAge time.Duration, rest func(count, lowest uint64) (missing bool, quiet time.Duration)) error {
	late := time.NewTimer(max(maxAge, Grace))
	defer late.Stop()
	still := time.NewTimer(0)
	defer still.Stop()
	over := ctx.Done()
	for waiting, last := true, time.Now(); ; {
		k.mu.Lock()
		count, lowest, reading, cut, skips := k.count, k.lowest, len(k.open) > 0, k.cut, k.skips
		k.mu.Unlock()
		missing, quiet := rest(count, lowest)
		if missing && skips {
			missing, quiet = time.Since(last) < skippedWait, skippedWait
		}
		quiet -= time.Since(last)
		switch {
		case reading || waiting && (missing || quiet > 0):
		case cut || missing && over == nil:
			return moq.ErrClosed
		default:
			return nil
		}
		if quiet > 0 {
			still.Reset(quiet)
		}
		select {
		case <-k.changed:
			last = time.Now()
		case <-still.C:
		case <-late.C:
			waiting = false
		case <-over: // open streams end with the session
			over, waiting = nil, false
		}
	}
}
