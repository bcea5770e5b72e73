package feed

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// After an audio group below shortGroup, the next aheadGroups are requested at once. Some publishers send each packet as a group,
// and a round trip for each would take longer than the audio plays.
const shortGroup, aheadGroups = 250 * time.Millisecond, 16

// readAhead keeps fetches open, which the reader joins when it gets to their groups.
type readAhead struct {
	track *Track
	next  uint64         // the group to request next
	open  []*moq.Fetched // in order
}

// request asks for the groups from one on, except those that a subscription has yet to bring.
func (r *readAhead) request(ctx context.Context, from uint64) {
	t, end := r.track, from+aheadGroups
	t.mu.Lock()
	if !t.ended {
		end = min(end, t.next)
	}
	t.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	cancel() // Fetch waits only if the source cannot fetch, and then nothing is gained
	for r.next = max(r.next, from); r.next < end; r.next++ {
		if g, err := t.track.Fetch(ctx, r.next, 0, mediaPriority); err == nil {
			r.open = append(r.open, g)
		}
	}
}

// release closes the fetches up to a group.
func (r *readAhead) release(last uint64) {
	for ; len(r.open) > 0 && r.open[0].Sequence() <= last; r.open = r.open[1:] {
		r.open[0].Close()
	}
}
