package moqlite

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/internal/rewind"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

// seek returns the group that holds the time from.Start.Group, or where to start if none does. It waits for a time that has not
// come yet. For one before the groups that are here, it has the source of a live track send all that it has, until release is called.
func seek(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, from moq.SubscribeOptions) (start uint64, release func(), err error) {
	k := seeker{at: from.Start.Group, changed: make(chan struct{}, 1)}
	k.options = moq.SubscribeOptions{Priority: from.Priority, Since: from.Since, Start: moq.Start{NoEarlier: true}}
	k.sub, err = b.Subscribe(key, k.options, func() {
		select {
		case k.changed <- struct{}{}:
		default:
		}
	})
	if err != nil {
		return 0, nil, err
	}
	if start, err = k.find(ctx); err != nil {
		k.sub.Close()
		return 0, nil, err
	}
	return start, k.sub.Close, nil
}

type seeker struct {
	at      uint64
	sub     *moq.Subscription // is not read; it keeps the track open
	options moq.SubscribeOptions
	changed chan struct{}
}

func (k *seeker) find(ctx context.Context) (uint64, error) {
	t := k.sub.Track()
	info, err := t.Info(ctx)
	if err != nil {
		return 0, err
	}
	for waited := false; ; {
		start, sure := t.Holding(k.at)
		newest, _, begun := t.Largest()
		// The newest group lasts until further notice. A catalog's may never be followed by another.
		if lasting, ok := t.Lasting(); ok && !waited && info.NumberedByTime && lasting <= k.at {
			return lasting, nil
		}
		waited = begun
		_, local := t.Source()
		switch past := begun && newest > k.at; {
		case past && t.IsReplay() && info.NumberedByTime:
			return k.findRecorded(ctx)
		case past && !sure && !local && !t.IsReplay():
			start, err = k.findEarlier(ctx, newest)
		case !sure && !past && (info.NumberedByTime || !begun):
			select {
			case <-k.changed:
				continue
			case <-ctx.Done():
				return 0, context.Cause(ctx)
			}
		}
		if !info.NumberedByTime { // the time is just a number
			start = k.at
		}
		return start, err
	}
}

// findRecorded goes back through a replay.
func (k *seeker) findRecorded(ctx context.Context) (uint64, error) {
	cursor := rewind.Backward(k.sub.Track(), k.at, k.options.Priority)
	defer cursor.Close()
	f, err := cursor.Next(ctx, 0)
	if f == nil {
		return k.at, err
	}
	defer f.Close()
	return f.Sequence(), nil
}

// findEarlier asks the source for its groups before the newest. No version says when those are complete, so it waits for as long
// as more of them arrive.
func (k *seeker) findEarlier(ctx context.Context, newest uint64) (uint64, error) {
	t := k.sub.Track()
	k.options.MaxAge, k.options.Start = moq.Unlimited, moq.Start{Kind: moq.StartFresh}
	k.sub.Update(k.options)
	quiet := time.NewTimer(ingress.Grace)
	defer quiet.Stop()
	for most := 0; ; {
		start, sure := t.Holding(k.at)
		if sure {
			return start, nil
		}
		if held := len(t.Sequences(0, newest)); held > most {
			most = held
			quiet.Reset(ingress.Grace)
		}
		select {
		case <-k.changed:
		case <-quiet.C:
			return start, nil
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}
