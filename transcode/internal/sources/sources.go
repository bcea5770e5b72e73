// Package sources follows the broadcasts for which a transcoder can make offers.
package sources

import (
	"context"

	"github.com/moqmesh/moqmesh/moq"
)

// Follower is told of the broadcasts of an origin. Those with hidden names are left out, and so are replays, renditions
// and thumbnails.
type Follower struct {
	// Review is called for each broadcast that has changed. Its source is nil if it has ended.
	Review func(ctx context.Context, path string, source *moq.Broadcast)
	// Started is called before the first review of a broadcast. It can be nil.
	Started func(path string)
	// ReviewAll has a value whenever all live broadcasts need a review.
	ReviewAll <-chan struct{}
}

// Run follows the origin until ctx ends, and then reviews all broadcasts as ended.
func (f Follower) Run(ctx context.Context, origin *moq.Origin) {
	watcher := origin.Watch("", moq.Reader{})
	defer watcher.Close()
	live := make(map[string]*moq.Broadcast)
	for {
		for ev, ok := watcher.Next(); ok; ev, ok = watcher.Next() {
			live[ev.Path] = ev.Broadcast
			if ev.Broadcast == nil {
				delete(live, ev.Path)
			}
			if ev.Change == moq.Started && f.Started != nil {
				f.Started(ev.Path)
			}
			f.Review(ctx, ev.Path, ev.Broadcast)
		}
		select {
		case <-watcher.Changed():
		case <-f.ReviewAll:
			for path, source := range live {
				f.Review(ctx, path, source)
			}
		case <-ctx.Done():
			for path := range live {
				f.Review(ctx, path, nil)
			}
			return
		}
	}
}
