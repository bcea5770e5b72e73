package recorder

import (
	"context"
	"errors"
)

// How many groups are fetched at a time, of one broadcast and of all. An overloaded relay cuts groups of every broadcast at once.
// Without these limits their fetches would push each other out of its cache, and take the capacity that live groups need.
const maxBroadcastFetches, maxTotalFetches = 8, 64

var errFetchesBusy = errors.New("too many groups are being fetched")

// fetchLimit is the semaphores that a fetch has to hold: that of its broadcast, and the one that all share.
type fetchLimit [2]chan struct{}

// acquire waits for as long as publishers keep a group. Unless it fails, call release.
func (l fetchLimit) acquire(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, Patience, errFetchesBusy)
	defer cancel()
	for i, slots := range l {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			for _, held := range l[:i] {
				<-held
			}
			return context.Cause(ctx)
		}
	}
	return nil
}

func (l fetchLimit) release() {
	for _, held := range l {
		<-held
	}
}
