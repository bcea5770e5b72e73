package agentdocs

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
)

// PollPeriod is the interval at which changes by other instances are noticed.
const PollPeriod = time.Second

// writePeriod is the interval at which a test write is made. While the store fails, it is made every PollPeriod.
const writePeriod = 5 * time.Second

// Cache holds the latest snapshot of the store, and watches whether the store works.
type Cache struct {
	store       *store.Store
	log         *slog.Logger
	rotate      time.Duration // age at which the signing key is replaced
	closedShare int
	tracker     *tracker.Tracker // is given the closed tokens, and the joined and cordoned relays

	reading   sync.Mutex                // held while reading, so that an older state cannot replace a newer one
	reads     atomic.Uint64             // counts the reads that have begun
	done      uint64                    // number of the last one that succeeded; guarded by reading
	ready     atomic.Bool               // the store has been read at least once
	failing   atomic.Bool               // the last poll failed
	truncated atomic.Bool               // at the last poll, something did not fit into the documents
	failed    atomic.Pointer[time.Time] // last failed poll; nil = never
	written   time.Time                 // last successful write; used only by CheckWrite
	name      atomic.Pointer[string]    // identity of the store; nil = not known yet
	now       atomic.Pointer[Snapshot]
	read      atomic.Pointer[time.Time] // when the last successful read began; nil = never
}

// NewCache returns a cache that is empty until Load. rotate is the age at which the signing key is replaced. The scope
// file names up to closedShare closed tokens of each account; 0 = as many as fit.
func NewCache(from *store.Store, t *tracker.Tracker, rotate time.Duration, closedShare int, log *slog.Logger) *Cache {
	return &Cache{store: from, tracker: t, rotate: rotate, closedShare: closedShare, log: log}
}

// Snapshot returns the latest snapshot; nil = the store has not been read yet.
func (c *Cache) Snapshot() *Snapshot { return c.now.Load() }

// LastRead returns when the store was last read. A later call of Snapshot returns at least that state.
func (c *Cache) LastRead() time.Time {
	if at := c.read.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// Load migrates the store, creates the first signing key and reads everything.
func (c *Cache) Load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := c.store.Migrate(ctx); err != nil {
		return err
	}
	if err := c.RotateKey(ctx); err != nil {
		return err
	}
	if err := c.readName(ctx); err != nil {
		return err
	}
	if err := c.Refresh(ctx); err != nil {
		return err
	}
	c.ready.Store(true)
	return nil
}

func (c *Cache) readName(ctx context.Context) error {
	name, err := c.store.Identity(ctx)
	if err == nil {
		c.name.Store(&name)
	}
	return err
}

// Stable reports whether the store has taken changes without failure for OutageGrace.
func (c *Cache) Stable(now time.Time) bool {
	at := c.failed.Load()
	return at == nil || now.Sub(*at) >= OutageGrace
}

// CheckWrite makes a test write, if one is due.
func (c *Cache) CheckWrite(ctx context.Context, now time.Time) error {
	if !c.failing.Load() && now.Sub(c.written) < writePeriod {
		return nil
	}
	if err := c.store.Write(ctx, now); err != nil {
		return err
	}
	c.written = now
	return nil
}

// Polled records the result of a poll. It logs when the store fails or works again, and when the documents become too long.
func (c *Cache) Polled(now time.Time, err error) {
	if known := c.Snapshot(); known != nil {
		if truncated := known.truncated(); c.truncated.Swap(truncated) != truncated && truncated {
			c.log.Warn("too many closed tokens or streams for the relays; omitting some of the accounts with the most")
		}
	}
	if err != nil {
		c.failed.Store(&now)
	}
	failed := c.failing.Swap(err != nil)
	if err != nil && !failed {
		c.log.Warn(store.Cause(err)+"; agents get the last known state", "err", err)
	}
	if err == nil && failed {
		c.log.Info("the store works again")
	}
}

// Ready reports whether the store has been read at least once.
func (c *Cache) Ready() bool { return c.ready.Load() }

// Up reports whether it has, and the last poll succeeded.
func (c *Cache) Up() bool { return c.ready.Load() && !c.failing.Load() }

// StoreName returns the identity of the store; "" = not known yet.
func (c *Cache) StoreName() string {
	if name := c.name.Load(); name != nil {
		return *name
	}
	return ""
}

// OutageGrace is the time after an outage of the store during which seats are not ended for lack of renewal: every
// instance first saves its renewals.
const OutageGrace = 10 * time.Second

// RefreshNow makes a change available to agents with their next heartbeat. If it fails, the next poll does it a moment
// later: the change itself has been saved.
func (c *Cache) RefreshNow(ctx context.Context) {
	if err := c.Refresh(ctx); err != nil {
		c.log.Debug("agents will learn of a change later", "err", err)
	}
}

// Refresh reads the parts of the store whose revisions have changed. All callers that wait share the next read, so none
// waits for more than two.
func (c *Cache) Refresh(ctx context.Context) error {
	called := c.reads.Load()
	c.reading.Lock()
	defer c.reading.Unlock()
	if c.done > called {
		return nil
	}
	n, began := c.reads.Add(1), time.Now()
	if err := c.update(ctx); err != nil {
		return err
	}
	c.done = n
	c.read.Store(&began)
	return nil
}

func (c *Cache) update(ctx context.Context) error {
	before := c.Snapshot()
	var last store.Shared
	if before != nil {
		last = before.Shared
		if r, err := c.store.Revisions(ctx); err != nil || r == last.Revisions {
			return err
		}
	}
	v, err := c.store.SharedWithEdits(ctx, last)
	if err != nil {
		return err
	}
	next, err := newSnapshot(v, before, c.closedShare)
	if err != nil {
		return err
	}
	if before != nil && !v.Restored.Equal(last.Restored) { // the store now has the identity of the backup
		if err := c.readName(ctx); err != nil {
			return err
		}
	}
	c.tracker.SetJoined(time.Now(), Joined(v.Members))
	c.now.Store(next)
	if next.tooManyRestored(time.Now()) && !before.tooManyRestored(time.Now()) {
		c.log.Warn("too many streams to end the tokens of those that the backup lacks", "cure", "run 'moqmesh-control revoke-keys' once after a restore")
	}
	if v.Revisions.Scope != last.Revisions.Scope {
		ids := make([]string, len(v.Closed))
		for i, closed := range v.Closed {
			ids[i] = closed.ID
		}
		c.tracker.CloseTokens(ids)
	}
	c.tracker.Cordon(v.Cordons)
	if v.Unconfirmed {
		c.tracker.SetUnconfirmed(v.Restored)
	} else {
		c.tracker.SetUnconfirmed(time.Time{})
	}
	return nil
}
