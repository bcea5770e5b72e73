package ingest

import (
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

const (
	// maxCost is the highest price of a standby: below what relays add for a link that is full or suspect.
	maxCost = 100_000_000
	// stallTime is how long an encoder may send nothing before a standby is preferred.
	stallTime = time.Second
	// stalledCost is the price of a broadcast without an encoder that sends: that of a link that is down, for which
	// relays leave a publisher.
	stalledCost = route.SurchargeDown
)

var errCost = fmt.Errorf("cost is not a number from 0 to %d", maxCost)

// queryCost reads ?cost=N, with which a backup encoder stands by. The result is above maxCost if that is malformed.
func queryCost(q url.Values) uint64 {
	if !q.Has("cost") {
		return 0
	}
	cost, err := strconv.ParseUint(q.Get("cost"), 10, 64)
	if err != nil {
		return maxCost + 1
	}
	return cost
}

// offer gives a new broadcast its own price before it has media. A source on demand sends only once it has been chosen.
func (b *broadcast) offer() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.wait == nil { // no encoder has left it
		b.unstallLocked()
	}
}

func (b *broadcast) unstallLocked() {
	if b.stalled {
		b.stalled = false
		b.up.announcement.SetCost(b.up.cost)
	}
}

// sendingLocked is called for each sample.
func (b *broadcast) sendingLocked() {
	b.unstallLocked()
	if b.stall == nil {
		b.stall = time.AfterFunc(stallTime, func() {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.stallLocked()
		})
	}
	b.stall.Reset(stallTime)
}

// stallLocked lets a standby take over, if there is one. The broadcast stays announced for an encoder that comes back.
func (b *broadcast) stallLocked() {
	if !b.stalled && !b.over {
		b.stalled = true
		b.w.Flush() // an archive dates the end of a run by its last frame
		b.up.announcement.SetCost(b.up.cost + stalledCost)
	}
}
