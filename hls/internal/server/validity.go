package server

import (
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/handover"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/token"
)

// This file decides whether what a run has in memory may still be served, and to whom.

// replayMemory is for how long a live run remembers a replay that is gone. By then it has no segment that was recorded there.
const replayMemory = 2 * time.Minute

// admit reports whether a run may answer a token of a stream; "" = the request is not limited to one. A run belongs to the first
// stream that asks for it while its first publisher is announced. Another stream that has the name later gets a run of its own, and so
// only what the relays would give it.
func (r *run) admit(stream string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stream == "" && stream != "" && !r.continued && r.announcedLocked() {
		r.stream = stream
	}
	return stream == "" || stream == r.stream
}

// announcedLocked reports whether the run goes on, and the relays still announce what it reads.
func (r *run) announcedLocked() bool {
	now, err := r.service.lookUp(r.path)
	return r.over == nil && err == nil && (r.source == nil || now.Broadcast == r.source)
}

// noteReplayLocked remembers where a live run is recorded: under its own id, or under a later one if its recording has begun anew.
func (r *run) noteReplayLocked(now time.Time) {
	if r.recorded || r.id == "" || r.over != nil {
		return
	}
	for path, seen := range r.replays {
		if now.Sub(seen) > replayMemory {
			delete(r.replays, path)
		}
	}
	for _, id := range []string{r.id, max(r.id, r.service.newestRun(r.broadcast))} {
		path := replay.Path(r.broadcast, id)
		if _, err := r.service.lookUp(path); err == nil {
			r.replays[path] = now
		}
	}
}

// validate returns errDetached if the run may have been deleted, which an archive shows by withdrawing its replay. It stops the
// run, unless that is a live one whose publisher may return: then both may just be changing relays.
func (r *run) validate() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.recorded {
		if now, _ := r.service.lookUp(r.path); r.source == nil || now.Broadcast == r.source {
			return nil
		}
	} else if len(r.replays) == 0 || r.announcedLocked() || !r.replayWithdrawnLocked() {
		return nil
	}
	if r.recorded || r.over != nil {
		r.stop(errDetached)
	}
	return errDetached
}

func (r *run) replayWithdrawnLocked() bool {
	for path := range r.replays {
		_, id, _ := replay.Split(path)
		earlier := slices.ContainsFunc(r.spans, func(s timeline.Span) bool { return s.Run == id && s.Source != r.id }) // see deleted
		if _, err := r.service.lookUp(path); !earlier && errors.Is(err, errNotFound) {
			return true
		}
	}
	return false
}

// deleted reports whether a live playlist has an earlier span of a run whose recording has been withdrawn since.
func (r *run) deleted(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if id == r.id || r.service.newestRun(r.broadcast) == "" { // an archive that is down withdraws everything
		return false
	}
	s, _ := timeline.Last(r.spans, func(s timeline.Span) bool { return s.Source == id })
	path := replay.Path(r.broadcast, s.Run)
	_, err := r.service.lookUp(path)
	return (r.archived || !r.replays[path].IsZero()) && errors.Is(err, errNotFound)
}

// handOver keeps the next owner of a name from continuing the live playlists of the former one.
func (s *Service) handOver(previous, file *token.ScopeFile) {
	handover.Each(previous, file, func(stream string, opens time.Time, owns func(string) bool) {
		passes := func(broadcast string) bool { return wire.HasPathPrefix(broadcast, stream) && owns(broadcast) }
		for _, r := range s.all() {
			if r.recorded || !r.began.Before(opens) {
				continue
			}
			own := passes(r.broadcast)
			r.mu.Lock()
			if r.handedOver = r.handedOver || own; own && r.continued || r.refersLocked(passes) { // the news may be late
				r.stop(errDetached)
			}
			r.mu.Unlock()
		}
	})
}

// sweep stops a run that nobody asks for, or that may no longer be served.
func (r *run) sweep(now time.Time) {
	_ = r.validate() // requests report it
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteReplayLocked(now)
	r.sweepTranscodedLocked(now)
	if now.Sub(time.Unix(0, r.used.Load())) > idleTimeout || r.over != nil && now.Sub(r.overSince) > lingerTime {
		r.stop(errStopped)
	}
}
