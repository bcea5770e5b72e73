package recorder

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// This file decides when a follower records a broadcast that a twin could record as well.

const (
	// juniorWait is how long an archive leaves a new broadcast to each twin that comes before it.
	juniorWait = 2 * time.Second
	// takeoverWait is how long it leaves one to the twin that has recorded it so far, which may be restarting or reconnecting.
	// What a twin has not uploaded, the relays' time to notice its loss, and this wait add up to less than publishers keep.
	takeoverWait = 6 * time.Second
	// catchUpTimeout is how long a recording waits for the twins' latest runs.
	catchUpTimeout = time.Second
	// quietAfter is how long a recording gets no frames before its claim says so.
	quietAfter = 5 * time.Second
	// duplicateWait is how long a twin has to delete a duplicate whose span has closed ours.
	duplicateWait = 45 * time.Second
	// unwritableAfter is how long an archive that cannot write keeps a broadcast. With takeoverWait, it is less than publishers keep.
	unwritableAfter = 7 * time.Second
	// standAside is how long it then leaves the broadcast to its twins.
	standAside = takeoverWait + 4*juniorWait
)

// errBeaten ends a recording because a twin has the better claim.
var errBeaten = errors.New("a twin records the broadcast")

// errUnwritable ends a recording so that a twin can take it.
var errUnwritable = errors.New("this archive cannot write, and a twin may")

// wait returns how long no twin must have recorded a broadcast before this archive does. interrupted says that a twin's run of it
// has not ended. informed says that the twins' runs could be read. Otherwise this archive may just be returning to the network.
func (c contest) wait(interrupted, informed bool) time.Duration {
	stagger := time.Duration(c.seniors) * juniorWait // so that twins who both wait do not begin together
	switch {
	case interrupted || c.recent || !informed && !c.company:
		return takeoverWait + stagger
	case c.own:
		return 0
	case c.rival.tag != "":
		return takeoverWait + stagger
	}
	return stagger
}

// awaitTurn waits until the broadcast is this archive's to record, and claims it. It reports false if the source changes first.
func (f *follower) awaitTurn(ctx context.Context, changed <-chan struct{}) bool {
	if f.claims == nil {
		return true
	}
	informed := f.catchUp(ctx)
	free := time.Now() // since when no twin records it
	for {
		about, news := f.claims.about(f.name)
		if about.recorded() {
			if !f.leaveTo(ctx, about.rival, changed) {
				return false
			}
			free = time.Now()
			continue
		}
		left := about.wait(f.interrupted(), informed) - time.Since(free)
		if left <= 0 {
			f.tookOver = about.recent
			f.claims.stake(f.name, standing(time.Now().UnixMilli()))
			return true
		}
		select {
		case <-news:
		case <-time.After(left):
			informed = f.catchUp(ctx)
		case <-changed:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

// leaveTo waits while a twin records the broadcast. It reports false if the source changes first.
func (f *follower) leaveTo(ctx context.Context, twin claim, changed <-chan struct{}) bool {
	f.log.Info("a twin is recording", "twin", twin.tag)
	endOwnRuns := sync.OnceFunc(func() { f.endRuns(ctx, nil) })
	for {
		about, news := f.claims.about(f.name)
		if !about.recorded() {
			return true
		}
		var recheck <-chan time.Time
		if f.doubts(about.rival.tag, time.Now()) {
			recheck = time.After(time.Second)
		} else {
			endOwnRuns()
		}
		select {
		case <-news:
		case <-recheck:
		case <-changed:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

func (f *follower) catchUp(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	return f.cfg.Store.CatchUp(ctx)
}

// interrupted reports whether a twin has a run of the broadcast that has not ended.
func (f *follower) interrupted() bool {
	return slices.ContainsFunc(f.cfg.Store.Runs(f.name), func(run *store.Run) bool { return run.Twin() != "" && !run.Ended() })
}

// lastOnAir returns the newest run of the broadcast; nil = there is none. One that an archive has resumed without knowing that its
// twin had taken over does not count.
func (f *follower) lastOnAir() *store.Run {
	newest := f.cfg.Store.Run(f.name, "")
	if newest == nil || !newest.Superseded() {
		return newest
	}
	last, _ := timeline.Last(f.spans(newest), nil)
	return cmp.Or(f.cfg.Store.Run(f.name, last.Run), newest)
}

// rest notes that the follower has stopped recording.
func (f *follower) rest() {
	if f.claims != nil {
		f.claims.stake(f.name, resting)
	}
}

// turn is what a recording keeps to defend its claim.
type turn struct {
	began      time.Time
	defended   time.Time // when the claim was last brought up to date
	written    time.Time // when the store was last found writable
	quiet      bool
	superseded time.Time // since when a twin's closed span follows the run's; zero = none does
}

func newTurn(now time.Time) turn { return turn{began: now, defended: now, written: now} }

// defend brings the claim up to date once a second, and returns errBeaten or errUnwritable if the recording has to give way.
func (r *recording) defend(ctx context.Context, now time.Time) error {
	if r.claims == nil {
		return nil
	}
	wasFrozen := now.Sub(r.turn.defended) > quietAfter // then the frames that it has just stored were waiting in its sockets
	isQuiet := wasFrozen || now.Sub(r.turn.began) > quietAfter && now.Sub(time.Unix(0, r.heard.Load())) > quietAfter
	switch {
	case isQuiet:
		r.claims.stake(r.name, quiet)
	case r.turn.quiet:
		r.claims.stake(r.name, standing(now.UnixMilli()))
	}
	r.turn.quiet, r.turn.defended = isQuiet, now
	if twin := r.claims.beatenBy(r.name); twin != "" && !r.doubts(twin, now) {
		return errBeaten
	}
	if !r.cfg.Store.Unwritable(now) {
		r.turn.written = now
	} else if about, _ := r.claims.about(r.name); about.company && now.Sub(r.turn.written) >= unwritableAfter {
		return errUnwritable
	}
	r.reenter(ctx, now)
	return nil
}

// reenter gives the run a new span after a twin has taken over its timeline and has given way again.
func (r *recording) reenter(ctx context.Context, now time.Time) {
	if r.entering.Load() || !r.target.Superseded() {
		r.turn.superseded = time.Time{}
		return
	}
	last, _ := timeline.Last(r.spans(r.target), nil)
	if last.Open {
		return
	}
	if r.turn.superseded.IsZero() {
		r.turn.superseded = now
	}
	if last.Source == SourceID(r.target) && now.Sub(r.turn.superseded) < duplicateWait {
		return
	}
	if _, err := r.cfg.Store.Begin(r.name, r.target.ID); err == nil { // it is the newest run again
		r.target.Join(last.Timeline)
		r.startEntering(ctx, source{}) // the publisher may no longer have the key frame
	}
}
