package live

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// This file decides whether what a stream has in memory may still be served, and to whom.

const (
	// lingerTime is how long the last window is served after the end.
	lingerTime = 2 * time.Minute
	// replayMemory is for how long a stream remembers a replay that is gone. By then it has no segment that was recorded
	// there.
	replayMemory = 2 * time.Minute
)

// Admit reports whether the stream may answer a token of a stream of the control API; "" = the request is not limited
// to one. It can be claimed only while it has its first publisher.
func (st *Stream) Admit(owner string) bool {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	return st.AdmitLocked(owner, st.takeovers == 0)
}

// noteReplayLocked remembers where the run is recorded: under its own id, or under a later one if its recording has
// begun anew.
func (st *Stream) noteReplayLocked(now time.Time) {
	if st.id == "" || st.state == ended {
		return
	}
	maps.DeleteFunc(st.replays, func(_ string, seen time.Time) bool { return now.Sub(seen) > replayMemory })
	for _, id := range []string{st.id, max(st.id, st.Host.NewestRun(st.Broadcast))} {
		path := replay.Path(st.Broadcast, id)
		if _, err := st.Host.LookUp(path); err == nil {
			st.replays[path] = now
		}
	}
}

// Validate returns ErrDetached if the run may have been deleted, which an archive shows by withdrawing its replay. It
// stops a stream that has ended. Otherwise the publisher may return: both may just be changing relays.
func (st *Stream) Validate() error {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if len(st.replays) == 0 || st.AnnouncedLocked() || !st.replayWithdrawnLocked() {
		return nil
	}
	if st.state == ended {
		st.Stop(message.ErrDetached)
	}
	return message.ErrDetached
}

func (st *Stream) replayWithdrawnLocked() bool {
	for path := range st.replays {
		_, id, _ := replay.Split(path)
		earlier := slices.ContainsFunc(st.spans, func(s timeline.Span) bool { return s.Run == id && s.Source != st.id })
		if _, err := st.Host.LookUp(path); !earlier && errors.Is(err, message.ErrNotFound) { // for the others see deleted
			return true
		}
	}
	return false
}

// deleted reports whether the playlists have an earlier span of a run whose recording has been withdrawn since, for
// longer than it takes to announce it anew.
func (st *Stream) deleted(ctx context.Context, id string) bool {
	path, withdrawn := st.withdrawn(id)
	if !withdrawn {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, upstream.ReannounceTime)
	defer cancel()
	return !st.Host.Appears(ctx, path)
}

// withdrawn returns the path of the replay of an earlier span's run, if that was recorded and is not announced.
func (st *Stream) withdrawn(id string) (path string, ok bool) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if id == st.id || st.Host.NewestRun(st.Broadcast) == "" { // an archive that is down withdraws everything
		return "", false
	}
	s, _ := timeline.Last(st.spans, func(s timeline.Span) bool { return s.Source == id })
	path = replay.Path(st.Broadcast, s.Run)
	_, err := st.Host.LookUp(path)
	return path, (st.numberer == archiveNumbers || !st.replays[path].IsZero()) && errors.Is(err, message.ErrNotFound)
}

// HandOver keeps the next owner of a name from continuing the playlists of the former one. passes reports whether a
// broadcast has changed its owner, at a time.
func (st *Stream) HandOver(at time.Time, passes func(broadcast string) bool) {
	if !st.began.Before(at) {
		return
	}
	own := passes(st.Broadcast)
	st.Mu.Lock()
	defer st.Mu.Unlock()
	st.handedOver = st.handedOver || own
	if own && st.takeovers > 0 || st.refersLocked(passes) { // the news may be late
		st.Stop(message.ErrDetached)
	}
}

// Sweep stops a stream that nobody asks for, or that may no longer be served.
func (st *Stream) Sweep(now time.Time) {
	_ = st.Validate() // requests report it
	st.Mu.Lock()
	defer st.Mu.Unlock()
	st.noteReplayLocked(now)
	st.sweepTranscodedLocked(now)
	if st.Idle(now) || st.state == ended && now.Sub(st.endedAt) > lingerTime {
		st.Stop(message.ErrStopped)
	}
}
