package recorder

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// This file looks after the runs of twins: it ends those that were cut off, and mends what two archives have done while they could
// not see each other.

// maxEnding bounds the runs of a lost twin that are being ended at a time. Each reads from the bucket.
const maxEnding = 16

// orphans has the runs of twins that are unfinished or cut off, each with the time since when its twin has not claimed it.
type orphans struct {
	mu    sync.Mutex
	since map[*store.Run]time.Time
}

// watchClaims announces this archive and follows the claims of its twins, until ctx ends.
func (r *Recorder) watchClaims(ctx context.Context, watcher *moq.Watcher) {
	defer watcher.Close()
	defer r.claims.announce(replay.Segment + "/" + r.claims.tag)()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		r.readClaims(watcher)
		select {
		case <-watcher.Changed():
		case now := <-tick.C:
			r.claims.expire(now)
		case <-ctx.Done():
			return
		}
	}
}

func (r *Recorder) readClaims(watcher *moq.Watcher) {
	for ev, ok := watcher.Next(); ok; ev, ok = watcher.Next() {
		r.claims.note(ev.Path, ev.Change != moq.Ended)
	}
}

// startTwins starts what the recorder does for its twins, if it has any. stop waits for that after ctx has ended, and withdraws the
// claims.
func (r *Recorder) startTwins(ctx context.Context) (stop func()) {
	if r.claims == nil {
		return func() {}
	}
	for _, run := range r.cfg.Store.All() {
		r.watchOrphan(run)
	}
	watcher := r.cfg.Origin.Watch(replay.Segment, moq.Reader{Hidden: true})
	r.readClaims(watcher)
	var work sync.WaitGroup
	work.Go(func() { r.watchClaims(ctx, watcher) })
	work.Go(func() {
		for range timing.Ticks(ctx, time.Second) {
			r.endOrphans(ctx, r.reviewOrphans(time.Now()))
		}
	})
	return func() {
		work.Wait()
		r.claims.expire(time.Now().Add(restTime))
	}
}

func (r *Recorder) watchOrphan(run *store.Run) {
	if run.Twin() == "" || !unfinished(run) && !run.CutOff() {
		return
	}
	r.orphans.mu.Lock()
	defer r.orphans.mu.Unlock()
	if _, known := r.orphans.since[run]; !known {
		r.orphans.since[run] = time.Now()
	}
}

// reviewOrphans revives the runs that their twins are recording after all, and returns those that are to be ended.
func (r *Recorder) reviewOrphans(now time.Time) (due []*store.Run) {
	r.orphans.mu.Lock()
	defer r.orphans.mu.Unlock()
	maps.DeleteFunc(r.orphans.since, func(run *store.Run, _ time.Time) bool { return run.Deleted() || !unfinished(run) && !run.CutOff() })
	informed := r.cfg.Informed()
	for run, since := range r.orphans.since {
		about, _ := r.claims.about(run.Broadcast)
		claimed := about.rival.tag == run.Twin() && isNewestOfItsTwin(run)
		if claimed || !informed {
			r.orphans.since[run] = now
		} else if unfinished(run) && now.Sub(since) >= Patience {
			due = append(due, run)
		}
		if !claimed || !run.CutOff() || !r.claims.settled(run.Twin(), now) {
			continue
		}
		// A claim that is much younger than the run's last frame is for a new run, which has yet to be read.
		if int64(about.rival.standing) <= run.Extent().Last+Patience.Milliseconds() {
			run.Revive()
		}
	}
	return due
}

func isNewestOfItsTwin(run *store.Run) bool {
	return store.Newest(slices.DeleteFunc(run.Siblings(), func(other *store.Run) bool { return other.Twin() != run.Twin() })) == run
}

func (r *Recorder) endOrphans(ctx context.Context, runs []*store.Run) {
	for some := range slices.Chunk(runs, maxEnding) {
		var work sync.WaitGroup
		for _, run := range some {
			work.Go(func() { r.newFollower(run.Broadcast).endRun(ctx, run, true) })
		}
		if work.Wait(); ctx.Err() != nil {
			return
		}
	}
}

// TwinChanged takes note of a twin's run that has appeared or changed.
func (r *Recorder) TwinChanged(ctx context.Context, theirs *store.Run) {
	if theirs.Deleted() {
		return
	}
	r.watchOrphan(theirs)
	own := slices.DeleteFunc(theirs.Siblings(), func(run *store.Run) bool { return run.Twin() != "" })
	for _, run := range own {
		if SourceID(run) == SourceID(theirs) && !unfinished(run) && r.isLast(run, theirs) && run.Duplicates(ctx, theirs) {
			_ = r.cfg.Store.Delete(ctx, run, "twin "+theirs.Twin()+", which has the same") // the store logs its errors
			r.cfg.Changed(run)
		}
	}
	if slices.ContainsFunc(own, func(run *store.Run) bool { return run.TimelineID() == theirs.TimelineID() }) {
		r.branch(theirs.Broadcast, theirs.TimelineID())
	}
}

// isLast reports whether no third run follows a duplicate in its timeline, which would then have a hole.
func (r *Recorder) isLast(duplicate, original *store.Run) bool {
	last, ok := timeline.Last(r.cfg.Store.Timeline(duplicate.Broadcast, duplicate.TimelineID()), nil)
	return !ok || last.Run == duplicate.ID || last.Run == original.ID
}

// branch looks for the first place in a timeline that two archives have both filled. The one whose run began earlier, which
// usually is the one that was lost, moves its spans from there on to a new timeline. If both runs have the same
// publisher, it is the other way round, since the later one is a duplicate.
func (r *Recorder) branch(broadcast, id string) {
	s, spans := r.cfg.Store, r.cfg.Store.Timeline(broadcast, id)
	i := 1
	for i < len(spans) && !spans[i].SamePlace(spans[i-1]) {
		i++
	}
	if i >= len(spans) {
		return
	}
	ours, theirs := s.Run(broadcast, spans[i].Run), s.Run(broadcast, spans[i-1].Run)
	if ours == nil || theirs == nil {
		return
	}
	if ours.Twin() != "" {
		ours, theirs = theirs, ours
	}
	stays := cmp.Or(ours.Started().Compare(theirs.Started()), cmp.Compare(s.Tag(), theirs.Twin())) > 0 // ties as between claims
	if SourceID(ours) == SourceID(theirs) {
		stays = !stays
	}
	if stays || ours.Twin() != "" {
		return
	}
	r.cfg.Log.Warn("both twins have continued a timeline while they were apart; ours becomes a new one", "broadcast", broadcast, "run", ours.ID)
	next := replay.NewRun(time.Now())
	for _, run := range s.Runs(broadcast) {
		moves := func(span timeline.Span) bool { return span.Timeline == id && span.Number >= spans[i].Number }
		if run.Twin() == "" && slices.ContainsFunc(run.Spans(), moves) {
			_ = run.Branch(id, spans[i].Number, next) // the store logs its errors
			r.cfg.Changed(run)
		}
	}
}
