package ordered

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// maxEarlier bounds the groups that are fetched below the start of a subscription, whose timestamps may stand still.
const maxEarlier = 4096

// earlierGroups is a goroutine that fetches the groups below the start of a subscription, the newest first. Nobody has promised
// those groups, so the first that cannot be had ends the search and is no gap.
type earlierGroups struct {
	cancel context.CancelFunc
	found  chan moq.GroupReader // whole groups; it is closed at the end of the search
}

// takeEarlier starts the search once the subscription's start is known, and tells the queue what has been found. It reports
// whether more may follow.
func (s *subscription) takeEarlier(now time.Time, r *Reader) (more bool) {
	if s.earlier == nil && !s.startEarlier(r) {
		return false
	}
	for {
		select {
		case g, ok := <-s.earlier.found:
			if !ok {
				return false
			}
			r.arrive(now, g.Sequence(), newSource(g))
		default:
			return true
		}
	}
}

func (s *subscription) startEarlier(r *Reader) (started bool) {
	first, _, known := s.sub.First()
	newest, _, begun := r.track.Largest()
	if !known || !begun {
		return false
	}
	ctx, cancel := context.WithCancel(context.Background()) // the search outlasts the call of Next, and Close ends it
	found, maxAge := make(chan moq.GroupReader, 1), s.wanted.MaxAge
	s.earlier = &earlierGroups{cancel, found}
	r.fetchers.Go(func() {
		defer r.wake()
		defer close(found)
		if first > r.opts.Floor {
			r.searchBelow(ctx, first, newest, maxAge, found)
		}
	})
	return true
}

// searchBelow fetches the groups below first that begin less than maxAge, and the track's own limit, before the newest group.
func (r *Reader) searchBelow(ctx context.Context, first, newest uint64, maxAge time.Duration, found chan<- moq.GroupReader) {
	info, err := r.track.Info(ctx)
	if err != nil {
		return
	}
	g, err := r.track.Fetch(ctx, newest, 0, r.opts.FetchPriority)
	if err != nil {
		return
	}
	edge, ok, _ := g.ReadFrame(ctx)
	if g.Close(); !ok {
		return
	}
	limit := min(maxAge, info.MaxAge).Seconds() * float64(info.Timescale)
	for number, n := first, 0; n < maxEarlier; n++ {
		above := number
		if number = Before(r.track, above); number >= above || number < r.opts.Floor {
			return
		}
		group := r.fetchWhole(ctx, number)
		if group == nil {
			return
		}
		scout := *group
		if f, ok, _ := scout.ReadFrame(ctx); ok && float64(edge.Timestamp)-float64(f.Timestamp) >= limit {
			return
		}
		select {
		case found <- *group:
			r.wake()
		case <-ctx.Done():
			return
		}
	}
}

// Before returns the highest number below a group that is not known to be unused, or the group's own if there is none.
func Before(t *moq.Track, group uint64) uint64 {
	below := group
	if r, ok := t.UnusedAt(group - 1); ok {
		below = r.First
	}
	if below == 0 {
		return group
	}
	return below - 1
}

// fetchWhole returns a cursor at the start of a group that is in the cache; nil = the group cannot be had.
func (r *Reader) fetchWhole(ctx context.Context, group uint64) *moq.GroupReader {
	for attempt := 0; ; attempt++ {
		var f fetch
		err := r.fetchOnce(ctx, &f, group)
		if err == nil {
			return f.group.Load()
		}
		lacked := errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrExpired)
		if lacked || attempt == r.opts.Retries {
			return nil
		}
		select {
		case <-time.After(r.opts.RetryAfter):
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *Reader) fetchOnce(ctx context.Context, f *fetch, group uint64) error {
	if r.opts.Admit != nil {
		release, err := r.opts.Admit(ctx)
		if err != nil {
			return err
		}
		defer release()
	}
	g, err := r.download(ctx, f, group)
	if g != nil {
		g.Close()
	}
	return err
}
