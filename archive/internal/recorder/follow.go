package recorder

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/gate"
)

// Patience is how long a run stays open after its publisher has vanished without ending its tracks. Ours keep that much media.
const Patience = 30 * time.Second

// follower records one name, whoever publishes it.
type follower struct {
	*Recorder
	name string
	log  *slog.Logger

	source  source // guarded by Recorder.mu
	changed gate.Gate

	lacksRoom bool
	cameBack  time.Time  // when the name last came on the air after nobody had it; zero = unknown
	lastRun   *store.Run // of the last recording that had frames
	lastFrame time.Time  // when that stored its last

	tookOver bool // the present recording has begun right after that of a twin
}

func (r *Recorder) newFollower(name string) *follower {
	return &follower{Recorder: r, name: name, log: r.cfg.Log.With("broadcast", name)}
}

// current returns the source, and a channel that is closed when it has another broadcast or owner.
func (f *follower) current() (source, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.source, f.changed.Next()
}

// follow records until the name is off the air and its run has ended, or ctx ends.
func (f *follower) follow(ctx context.Context) {
	for failures, renumbered := 0, false; ctx.Err() == nil; {
		s, changed := f.current()
		if s.broadcast == nil {
			f.setRefused(false)
			if s.halt == switchedOff {
				f.pause()
			}
			if s.halt != evicted && f.awaitReturn(ctx, changed) {
				continue
			}
			if f.endRuns(ctx, nil); f.retire() {
				return
			}
			continue
		}
		if !f.awaitTurn(ctx, changed) {
			continue
		}
		began := time.Now()
		err := (&recording{follower: f, source: s, renumbered: renumbered, turn: newTurn(began)}).run(ctx, changed)
		f.rest()
		if renumbered = errors.Is(err, errRenumbered); time.Since(began) > Patience {
			failures = 0
		}
		var retry <-chan time.Time
		switch {
		case err == nil:
			f.endRuns(ctx, nil)
		case errors.Is(err, errDeleted):
			continue
		case errors.Is(err, errBeaten):
			f.endRuns(ctx, nil)
			continue
		case errors.Is(err, errUnwritable):
			f.warn("recording left to a twin", "", err)
			f.endRuns(ctx, nil)
			retry = time.After(standAside)
		case errors.Is(err, errNoRoom):
			f.giveWay(ctx)
			retry = time.After(maxRetry)
		case ctx.Err() == nil && !errors.Is(err, errMoved):
			failures++
			retry = time.After(backoff.After(failures, 100*time.Millisecond, 5*time.Second))
			f.warn("recording interrupted; will retry", "", err)
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// awaitReturn gives the publisher of an open run time to come back. It reports false if the run is to end.
func (f *follower) awaitReturn(ctx context.Context, changed <-chan struct{}) bool {
	if run := f.cfg.Store.Run(f.name, ""); run == nil || run.Ended() || run.Twin() != "" {
		return false
	}
	const step = time.Second
	for waited := time.Duration(0); waited < Patience; waited += step {
		select {
		case <-changed:
			return true
		case <-ctx.Done():
			return true
		case <-time.After(step):
		}
		if !f.cfg.Informed() {
			waited = -step
		}
	}
	return false
}

// pause notes in the open runs of the name that what follows is not to be fetched later.
func (f *follower) pause() {
	for _, run := range f.cfg.Store.Runs(f.name) {
		if !run.Ended() && run.Twin() == "" {
			_ = run.EditProvenance(func(p *store.Provenance) { p.Paused = true }) // the store logs its errors
			f.log.Info("recording switched off", "run", run.ID)
		}
	}
}

// endRuns ends the runs of the name, except the one that takes over; nil = none does, and those of twins go on.
func (f *follower) endRuns(ctx context.Context, next *store.Run) {
	for _, run := range f.cfg.Store.Runs(f.name) {
		if run != next && unfinished(run) && (next != nil || run.Twin() == "") {
			f.endRun(ctx, run, next == nil)
		}
	}
}

// endRun ends a run and its span. offAir says that no other run follows.
func (f *follower) endRun(ctx context.Context, run *store.Run, offAir bool) {
	f.completeIndex(ctx, run)
	end := run.Replaced
	if offAir {
		end = run.End
	}
	_ = end() // the store has logged it, and saves it with the next pass of retention
	f.closeSpan(ctx, run, offAir)
	if run.Twin() == "" {
		f.log.Info("recording ended", "run", run.ID, "bytes", run.Extent().Bytes)
		return
	}
	f.log.Warn("recording of a twin was cut off; it ends with what the bucket has", "twin", run.Twin(), "run", run.ID, "bytes", run.Extent().Bytes)
	f.cfg.Changed(run)
}

// retire removes the follower, unless the name is on the air again.
func (f *follower) retire() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.source.broadcast == nil {
		delete(f.followers, f.name)
		f.places.Release(f.name)
	}
	return f.source.broadcast == nil
}

// warn logs a problem of the broadcast or one of its tracks, without repeating itself for other tracks.
func (f *follower) warn(message, track string, err error) {
	skipped, ok := f.repeats.Allow(time.Now(), f.name+"\x00"+message, err.Error())
	if !ok {
		return
	}
	if track == "" {
		f.log.Warn(message, "err", err)
	} else {
		f.log.Warn(message, "track", track, "err", err, "repeats", skipped)
	}
}
