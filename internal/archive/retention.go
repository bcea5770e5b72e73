package archive

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/store"
)

// retainEvery is how often retention runs while the disk has room. Chunks are sealed as often.
const retainEvery = 30 * time.Second

// retain applies the limits until ctx ends: now and then, after they have changed, and each second while the disk is short of space.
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
		free, total, err := s.store.Space()
		policy := s.policy(total)
		if short := err == nil && free < policy.MinFree/2; short || time.Now().After(due) {
			s.store.Retain(ctx, policy)
			due = time.Now().Add(retainEvery)
		}
	}
}

// policy returns the limits for a disk of a size.
func (s *Server) policy(disk int64) store.Policy {
	r := s.settings.Load().Retention
	p := store.Policy{Limits: store.Limits{Age: r.Age, Bytes: int64(r.Bytes)}, MinFree: r.MinFree.Of(disk)}
	if known := s.rules.Load(); known != nil { // until then an account may have a higher limit of its own
		p.Account = func(account string) store.Limits {
			return known.limits(account, store.Limits{Age: r.AccountAge, Bytes: int64(r.AccountBytes)})
		}
	}
	return p
}
