package session

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Keep does what becomes due in an origin over time, until ctx ends. An origin that announces to
// others needs it. If several goroutines keep the same origin, one does the work and the others
// stand by.
func Keep(ctx context.Context, o *moq.Origin) {
	release, ok := o.Claim(ctx)
	if !ok {
		return
	}
	defer release()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		o.Advance(time.Now())
		at, changed := o.Due()
		timer.Stop()
		if !at.IsZero() {
			timer.Reset(time.Until(at))
		}
		select {
		case <-timer.C:
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
