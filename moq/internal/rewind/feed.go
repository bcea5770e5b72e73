package rewind

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// feedAge is how far behind the newest group the feed still delivers one. A cursor fetches what it drops.
const feedAge = 2 * time.Second

// Feed tells how far a track has come. It subscribes at the newest group, so it never lowers the start of the feed that the
// track's subscribers share. Only one goroutine can use it at a time.
type Feed struct {
	// Subscription keeps the track open.
	Subscription *moq.Subscription
	changed      chan struct{}
}

// Follow subscribes to a track. Of opts it uses Priority and Relayed. The caller closes the result.
func Follow(b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions) (*Feed, error) {
	f := &Feed{changed: make(chan struct{}, 1)}
	newest := moq.SubscribeOptions{Priority: opts.Priority, Relayed: opts.Relayed, MaxAge: feedAge, Start: moq.Start{NoEarlier: true}}
	var err error
	f.Subscription, err = b.Subscribe(key, newest, func() {
		select {
		case f.changed <- struct{}{}:
		default:
		}
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Track returns the track.
func (f *Feed) Track() *moq.Track { return f.Subscription.Track() }

// Await waits until the track has reached a group, and returns the highest that it has. ok is false if the track has ended
// below that group.
func (f *Feed) Await(ctx context.Context, sequence uint64) (last uint64, ok bool, err error) {
	for {
		for _, more := f.Subscription.Next(); more; _, more = f.Subscription.Next() { // End waits for that
		}
		end, _, complete, err := f.Subscription.End()
		if err != nil {
			return 0, false, err
		}
		if last, _, ok = f.Track().Largest(); complete && end > 0 {
			last, ok = max(last, end-1), true
		}
		if ok = ok && last >= sequence; ok || complete {
			return last, ok, nil
		}
		select {
		case <-f.changed:
		case <-ctx.Done():
			return 0, false, context.Cause(ctx)
		}
	}
}

// Close ends the subscription.
func (f *Feed) Close() { f.Subscription.Close() }
