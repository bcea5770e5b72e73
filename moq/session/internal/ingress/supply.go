package ingress

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// IdleTrack is how long a track without readers is kept in case one returns.
const IdleTrack = 30 * time.Second

// Supply calls pull whenever the track is wanted; pull returns when nobody wants it any more or,
// with over, when the track has ended. Supply returns when the track has ended or has been idle for
// as long as keep says. ctx is the session's.
func Supply(ctx context.Context, w *moq.TrackWriter, keep func() time.Duration, wanted func(moq.Demand) bool, pull func(moq.Demand) (over bool, err error)) error {
	idle := time.NewTimer(keep())
	defer idle.Stop()
	over := false
	for {
		want, changed := w.Demand()
		if want.Over {
			return nil
		}
		if wanted(want) && !over {
			var err error
			if over, err = pull(want); err != nil {
				return err
			}
			w.Idle()
			idle.Reset(keep())
			continue
		}
		select {
		case <-changed:
		case <-idle.C:
			if w.Release() {
				return nil
			}
			idle.Reset(keep())
		case <-ctx.Done():
			return moq.ErrClosed
		}
	}
}

// WhileWanted calls cancel when the track has no users any more, unless stop is called first.
func WhileWanted(ctx context.Context, w *moq.TrackWriter, cancel func()) (stop func()) {
	ctx, end := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			want, changed := w.Demand()
			if want.Holders == 0 {
				cancel()
				return
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() {
		end()
		<-done
	}
}

// Breakable is a track or a group that a session writes.
type Breakable interface {
	// Lose ends it because the session has ended; another route can continue it.
	Lose(err error)
	// Abort ends it for good.
	Abort(err error)
}
