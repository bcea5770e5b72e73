package control

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// refreshPeriod is the interval at which changes by other instances are noticed.
const refreshPeriod = time.Second

// writePeriod is the interval at which a test write is made. While the store fails, it is made every refreshPeriod.
const writePeriod = 5 * time.Second

// storeCache holds the latest snapshot of the store, and watches whether the store works.
type storeCache struct {
	store    *store.Store
	log      *slog.Logger
	rotate   time.Duration        // age at which the signing key is replaced
	onClosed func(ids []string)   // called with the ids of closed tokens
	cordoned func(nodes []string) // called with the cordoned nodes

	onPoll func(time.Time, error) // called by run after each poll

	// flush saves what was done while the store took no changes; nil = nothing to do.
	flush func(context.Context) error

	// onConnect is called when the store is reached for the first time after the start; nil = it was, or nothing to do.
	onConnect func(context.Context) error

	reading sync.Mutex                // held while reading, so that an older state cannot replace a newer one
	ready   atomic.Bool               // the store has been read at least once
	failing atomic.Bool               // the last poll by run failed
	failed  atomic.Pointer[time.Time] // last failed poll; nil = never
	written time.Time                 // last successful write; used only by run
	name    atomic.Pointer[string]    // identity of the store; nil = not known yet
	now     atomic.Pointer[snapshot]
	read    atomic.Pointer[time.Time] // when the last successful read began; nil = never
}

// get returns the latest snapshot; nil = the store has not been read yet.
func (s *storeCache) get() *snapshot { return s.now.Load() }

// lastRead returns when the store was last read. A later call of get returns at least that state.
func (s *storeCache) lastRead() time.Time {
	if at := s.read.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// load migrates the store, creates the first signing key and reads everything.
func (s *storeCache) load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := s.store.Migrate(ctx); err != nil {
		return err
	}
	if err := s.rotateKey(ctx); err != nil {
		return err
	}
	name, err := s.store.Identity(ctx)
	if err != nil {
		return err
	}
	s.name.Store(&name)
	if err := s.refresh(ctx); err != nil {
		return err
	}
	s.ready.Store(true)
	return nil
}

// run polls for changes made by other instances.
func (s *storeCache) run(ctx context.Context) error {
	for range timing.Ticks(ctx, refreshPeriod) {
		err := s.poll(ctx)
		if ctx.Err() != nil {
			continue
		}
		now := time.Now()
		if err != nil {
			s.failed.Store(&now)
		}
		if s.onPoll != nil {
			s.onPoll(now, err)
		}
		failed := s.failing.Swap(err != nil)
		if err != nil && !failed {
			s.log.Warn(store.Cause(err)+"; agents get the last known state", "err", err)
		}
		if err == nil && failed {
			s.log.Info("the store works again")
		}
	}
	return context.Cause(ctx)
}

func (s *storeCache) poll(ctx context.Context) error {
	if !s.ready.Load() {
		if err := s.load(ctx); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if s.onConnect != nil {
		err := s.onConnect(ctx)
		if !store.Unreachable(err) && !store.Refuses(err) { // otherwise retry
			s.onConnect = nil
		}
		if err != nil {
			return err
		}
	}
	if err := s.refresh(ctx); err != nil {
		return err
	}
	if s.flush != nil {
		if err := s.flush(ctx); err != nil {
			return err
		}
	}
	now := time.Now()
	if !s.failing.Load() && now.Sub(s.written) < writePeriod {
		return nil
	}
	if err := s.store.Write(ctx, now); err != nil {
		return err
	}
	s.written = now
	return nil
}

// stable reports whether the store has taken changes without failure for outageGrace.
func (s *storeCache) stable(now time.Time) bool {
	at := s.failed.Load()
	return at == nil || now.Sub(*at) >= outageGrace
}

// refreshNow makes a change available to agents with their next heartbeat. If it fails, run does it a moment later: the
// change itself has been saved.
func (s *storeCache) refreshNow(ctx context.Context) {
	if err := s.refresh(ctx); err != nil {
		s.log.Debug("agents will learn of a change later", "err", err)
	}
}

// refresh reads the store if its revisions have changed. Concurrent callers share one read.
func (s *storeCache) refresh(ctx context.Context) error {
	s.reading.Lock()
	defer s.reading.Unlock()
	began := time.Now()
	r, err := s.store.Revisions(ctx)
	if err != nil {
		return err
	}
	if s.get() != nil && r == s.get().Revisions {
		s.read.Store(&began)
		return nil
	}
	v, err := s.store.Shared(ctx)
	if err != nil {
		return err
	}
	next, err := newSnapshot(v)
	if err != nil {
		return err
	}
	if before := s.now.Swap(next); next.truncated && (before == nil || !before.truncated) {
		s.log.Warn("too many closed tokens or streams for the relays; omitting some of the accounts with the most")
	}
	ids := make([]string, len(v.Closed))
	for i, c := range v.Closed {
		ids[i] = c.ID
	}
	s.read.Store(&began)
	s.onClosed(ids)
	s.cordoned(v.Cordons)
	return nil
}
