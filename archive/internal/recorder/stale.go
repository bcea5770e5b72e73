package recorder

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
)

// A machine that wakes from a pause announces the claims and publishers that it had, until it notices that they are gone. At first
// that looks like a machine that was only cut off. This file keeps the archive that has taken over from ending its run for them.

// stalePublisherWait outlasts a publisher that has woken without its encoder. An ingest withdraws it after a second without media, and
// relays follow within another.
const stalePublisherWait = 3 * time.Second

// doubts reports whether a twin's claim may be stale: this archive has cut off that twin's run, and the twin has only just returned.
func (f *follower) doubts(twin string, now time.Time) bool {
	cutOff := func(run *store.Run) bool { return run.Twin() == twin && run.CutOff() }
	return !f.claims.settled(twin, now) && slices.ContainsFunc(f.cfg.Store.Runs(f.name), cutOff)
}

// outwaitStalePublisher waits for a while, or until the source changes, if the publisher with an id is that of a run that was cut off
// and would end this archive's run of another. If it stays, what it has sent meanwhile is fetched.
func (r *recording) outwaitStalePublisher(ctx context.Context, id string, changed <-chan struct{}) {
	runs := r.cfg.Store.Runs(r.name)
	returns := slices.ContainsFunc(runs, func(run *store.Run) bool { return run.CutOff() && SourceID(run) == id })
	displaces := slices.ContainsFunc(runs, func(run *store.Run) bool { return run.Twin() == "" && !run.Ended() && SourceID(run) != id })
	if !returns || !displaces {
		return
	}
	select {
	case <-time.After(stalePublisherWait):
	case <-changed:
	case <-ctx.Done():
	}
}
