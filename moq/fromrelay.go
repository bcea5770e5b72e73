package moq

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// HoldFrom is Hold for one who wants the track only from the publishers at a relay, see [SubscribeOptions.Relay]. The
// caller calls drop in place of Drop.
func (b *Broadcast) HoldFrom(key TrackKey, relay uint64) (t *Track, drop func(), err error) {
	count := func(t *Track, n int) {
		if relay == 0 {
			return
		}
		if t.heldFrom == nil {
			t.heldFrom = make(map[uint64]int)
		}
		t.heldFrom[relay] += n
		if t.heldFrom[relay] == 0 {
			delete(t.heldFrom, relay)
		}
	}
	t, err = b.hold(key, func(t *Track) {
		count(t, 1)
		t.askAgainLocked(relay)
	})
	if err != nil {
		return nil, nil, err
	}
	return t, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		count(t, -1)
		t.holders--
		t.updateDemandLocked()
	}, nil
}

// InfoFrom is Info for a track from HoldFrom. It fails if the publishers at that relay do not have the track. It does
// not wait for the others then, because their relay may be waiting for this answer.
func (t *Track) InfoFrom(ctx context.Context, relay uint64) (TrackInfo, error) {
	if relay == 0 {
		return t.Info(ctx)
	}
	defer t.countWait()()
	var refused error
	err := t.wait(ctx, func() bool {
		if t.leftLocked(relay) {
			refused = t.reasonLocked(relay)
			return t.answeredLocked() || refused != nil && !errors.Is(refused, ErrClosed) // a lost route can be replaced
		}
		refused = nil
		answered := func(f *feed) bool { return t.feeds.serves(f.feeder(), relay) && f.answered }
		settled := !t.feeds.shared || t.complete || t.err != nil || slices.ContainsFunc(t.feeds.all(), answered)
		return settled && t.answeredLocked()
	})
	if err = cmp.Or(err, refused); err != nil {
		return TrackInfo{}, err
	}
	return t.Info(ctx)
}

// AwaitDeparture waits until the track continues without the publishers at a relay. reason is nil if they have finished
// it. ok is false if ctx ends first.
func (t *Track) AwaitDeparture(ctx context.Context, relay uint64) (ok bool, reason error) {
	err := t.wait(ctx, func() bool {
		if ok = t.leftLocked(relay); ok {
			reason = t.reasonLocked(relay)
		}
		return ok
	})
	return err == nil, reason
}

// leftLocked reports whether the track continues without a feed from a relay.
func (t *Track) leftLocked(relay uint64) bool {
	if _, ok := route.Excluded(relay); ok && t.feeds.empty() { // it waits for another route like any viewer
		return false
	}
	from := func(f *feed) bool { return t.feeds.serves(f.feeder(), relay) }
	return t.feeds.shared && t.err == nil && !t.complete && !slices.ContainsFunc(t.feeds.all(), from)
}

// reasonLocked returns why there is no feed from a relay; nil if its publishers have finished the track.
func (t *Track) reasonLocked(relay uint64) error {
	var last departure
	for id, gone := range t.feeds.departed {
		if t.feeds.serves(id, relay) && gone.weight() > last.weight() {
			last = gone
		}
	}
	if last.err == errFinished {
		return nil
	}
	return cmp.Or(last.err, ErrNotFound)
}
