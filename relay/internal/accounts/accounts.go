// Package accounts keeps the accounts of a relay from harming each other. A [Table] shares the memory for sessions among them
// (memory.go), enforces each account's own limits on what it publishes (sending.go), and remembers who has had to give way,
// for the alerts of the control API.
package accounts

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

// The limits, by their labels in metrics and logs.
const (
	limitMemory     = "memory"
	limitBroadcasts = "account_broadcasts"
	limitBitrate    = "account_bitrate"
)

// watchPeriod is the time between two looks at the publishers.
const watchPeriod = 500 * time.Millisecond

// Config is what a table needs from its relay.
type Config struct {
	Memory  int64                                    // bytes for the sessions of all accounts
	Limits  func(account string) apitypes.SendLimits // returns the limits in force
	RetryMS func() uint64                            // returns when refused viewers should try again
	Log     *slog.Logger
}

// Table holds the sessions of accounts to their limits. It is safe for concurrent use.
type Table struct {
	cfg       Config
	memory    *quota.Quota
	shortages quota.Shortages
	limited   map[string]*atomic.Uint64 // by limit
	warnings  throttle.Lines

	mu      sync.Mutex
	senders map[string]*sender // by account
}

// New returns a table without sessions. The caller runs [Table.Watch].
func New(cfg Config) *Table {
	return &Table{
		cfg: cfg, memory: quota.New(cfg.Memory), senders: make(map[string]*sender), warnings: throttle.Lines{Every: time.Minute},
		limited: map[string]*atomic.Uint64{limitMemory: {}, limitBroadcasts: {}, limitBitrate: {}},
	}
}

// Client is the state of one session at the limits of its account. The session's engine gets it before the account is known.
// Until [Table.Join] it limits nothing.
type Client struct {
	table   *Table // nil = the session has no account
	account string
	engine  session.Engine
	lease   *quota.Lease

	neighbour *moq.Neighbour // set before the client is among its account's publishers
	closed    atomic.Bool    // a limit has closed the session, or it has ended
	announces sync.Once      // adds the client to its account's publishers

	mu            sync.Mutex // guards subscriptions
	subscriptions int

	// The rest belongs to Watch.
	offers   int    // the announcements that the lease covers
	received uint64 // bytes that the connection had received at the last look
	recent   uint64 // bytes of the last looks, halved at each
}

// Join holds the session of a client to the limits of an account. Call it before the engine runs, and leave when that has
// ended. If the memory has no room for the session, Join closes it. A publisher can take the room of its own account's viewers.
func (t *Table) Join(c *Client, account string, e session.Engine, publisher bool) (leave func()) {
	c.table, c.account, c.engine = t, account, e
	c.lease = t.memory.Lease(account, func() { go c.closeForMemory() }) // closing may wait for the connection
	take := c.lease.Take
	if publisher {
		take = c.lease.Put
	}
	if !take(sessionMemory) {
		c.closeForMemory()
	}
	return func() {
		c.closed.Store(true)
		c.lease.Release()
	}
}

// refuse closes the session at a limit, and counts and logs that. Only the first call has an effect.
func (c *Client) refuse(limit string, code session.SessionCode, reason string) {
	if c.closed.CompareAndSwap(false, true) {
		c.table.count(limit, c.account, reason)
		c.engine.Close(code, reason)
	}
}

func (t *Table) count(limit, account, reason string) {
	t.limited[limit].Add(1)
	if limit == limitMemory {
		t.shortages.Note(time.Now(), "sessions", account)
	}
	if skipped, ok := t.warnings.Allow(time.Now(), limit, ""); ok {
		t.cfg.Log.Warn("account is at a limit", "scope", account, "limit", limit, "reason", reason, "repeats", skipped)
	}
}

// NoteDropped records that an account has lost groups at the ceiling of the cache.
func (t *Table) NoteDropped(account string, _ int) {
	t.shortages.Note(time.Now(), "cache", account)
	if skipped, ok := t.warnings.Allow(time.Now(), "cache", ""); ok {
		t.cfg.Log.Warn("the cache is full: dropping groups of the account with the most", "scope", account,
			"cure", "give the program more memory", "repeats", skipped)
	}
}

// Watch enforces the limits of publishers until ctx ends.
func (t *Table) Watch(ctx context.Context) error {
	for now := range timing.Ticks(ctx, watchPeriod) {
		t.review(now)
	}
	return nil
}

// Shortages returns the shared limits at which accounts have recently had to give way.
func (t *Table) Shortages(now time.Time) []apitypes.Shortage { return t.shortages.Recent(now) }

// Memory returns the estimated memory of the sessions, and its limit, in bytes.
func (t *Table) Memory() (used, limit int64) { return t.memory.Used(), t.memory.Limit() }

// EachLimited calls f with the number of refusals at each limit.
func (t *Table) EachLimited(f func(limit string, n uint64)) {
	for limit, n := range t.limited {
		f(limit, n.Load())
	}
}
