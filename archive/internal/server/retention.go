package server

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/replays"
	"github.com/moqmesh/moqmesh/archive/internal/store"
)

// retainEvery is how often retention runs while the disk has room. Chunks are sealed as often.
const retainEvery = 30 * time.Second

// retain applies the limits until ctx ends: now and then, after they have changed, and each second while a ring buffer
// is short of space.
func (s *Server) retain(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var due time.Time
	for {
		select {
		case <-tick.C:
		case <-s.reloadc:
			due = time.Time{}
		case <-s.store.Due():
			due = time.Time{}
		case <-ctx.Done():
			return
		}
		s.store.CheckSpace()
		free, _, err := s.store.Space()
		if short := err == nil && free < s.store.Counters.Reserve.Load()/2 && !s.store.Stopped(); short || time.Now().After(due) {
			s.announceAgain(s.store.Retain(ctx, s.policy()))
			due = time.Now().Add(retainEvery)
		}
	}
}

// announceAgain announces those runs that would still linger if they had not been hidden.
func (s *Server) announceAgain(runs []*store.Run) {
	linger := s.settings.Load().Linger
	runs = slices.DeleteFunc(runs, func(r *store.Run) bool {
		return !r.Current() || time.Since(time.UnixMilli(r.Extent().Last)) >= linger
	})
	for _, r := range runs[:min(len(runs), replays.MaxEnded)] {
		s.replays.Announce(r)
	}
}

// diskSize returns the size of the folder's file system; 0 = unknown.
func (s *Server) diskSize() int64 {
	_, size, _ := s.store.Space()
	return size
}

// policy returns the limits in force.
func (s *Server) policy() store.Policy {
	return policyOf(s.settings.Load().Retention, s.rules.Load(), s.diskSize())
}

// policyOf joins the settings and the rules of the control API, for a disk of a size.
func policyOf(r conf.Retention, known *rules, disk int64) store.Policy {
	p := store.Policy{Limits: store.Limits{Age: r.Age, Bytes: int64(r.Bytes)}, MinFree: r.MinFree.Of(disk), RingBuffer: r.RingBuffer, Hold: r.Hold}
	if known == nil { // an account may have a higher limit of its own
		return p
	}
	p.Account = store.Limits{Age: r.AccountAge, Bytes: int64(r.AccountBytes)}
	p.Accounts = make(map[string]store.Limits, len(known.Accounts))
	for account := range known.Accounts {
		p.Accounts[account] = known.limits(account, p.Account)
	}
	return p
}
