package hls

import (
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
)

// This file decides whether what a run has in memory may still be served, and to whom.

// replayMemory is for how long a live run remembers a replay that is gone. By then it has no segment that was recorded there.
const replayMemory = 2 * time.Minute

// admit reports whether a run may answer a token of a stream; "" = the request is not limited to one. A run belongs to the first
// stream that asks for it while its broadcast is announced. Another stream that has the name later gets a run of its own, and so
// only what the relays would give it.
func (r *run) admit(stream string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stream == "" && stream != "" && r.announcedLocked() {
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
		if _, err := r.service.lookUp(path); errors.Is(err, errNotFound) {
			return true
		}
	}
	return false
}

// sweep stops a run that nobody asks for, or that may no longer be served.
func (r *run) sweep(now time.Time) {
	_ = r.validate() // requests report it
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteReplayLocked(now)
	if now.Sub(time.Unix(0, r.used.Load())) > idleTimeout || r.over != nil && now.Sub(r.overSince) > lingerTime {
		r.stop(errStopped)
	}
}
