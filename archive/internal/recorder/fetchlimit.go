package recorder

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/internal/share/quota"
)

// How many groups are fetched at a time, of one broadcast and of all. An overloaded relay cuts groups of every broadcast at once.
// Without these limits their fetches would push each other out of its cache, and take the capacity that live groups need.
const maxBroadcastFetches, maxTotalFetches = 8, 64

var errFetchesBusy = errors.New("too many groups are being fetched")

// fetchLimit is the semaphores that a fetch has to hold: that of its broadcast, and the one that accounts share.
type fetchLimit struct {
	own, shared *quota.Semaphore
	account     string
}

func newFetchSlots(n int) *quota.Semaphore { return quota.NewSemaphore(int64(n), n) }

// acquire waits for as long as publishers keep a group. Unless it fails, call release.
func (l fetchLimit) acquire(ctx context.Context) (release func(), err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, Patience, errFetchesBusy)
	defer cancel()
	releaseOwn, err := l.own.Acquire(ctx, l.account, 1)
	if err != nil {
		return nil, err
	}
	releaseShared, err := l.shared.Acquire(ctx, l.account, 1)
	if err != nil {
		releaseOwn()
		return nil, err
	}
	return func() { releaseShared(); releaseOwn() }, nil
}
