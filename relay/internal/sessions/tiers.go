package sessions

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq/session"
)

// maxTiers bounds the tiers that are counted apart; others count as "other", so
// that an auth API cannot grow the metrics without end.
const maxTiers = 32

// Tier counts what the sessions of one class of service do.
type Tier struct {
	session.Counters
	opened, closed atomic.Uint64
}

// Sessions returns how many were opened and closed: never more closed than opened.
func (t *Tier) Sessions() (opened, closed uint64) {
	closed = t.closed.Load()
	return t.opened.Load(), closed
}

// Tiers holds what is counted by tier.
type Tiers struct {
	mu     sync.Mutex // guards byName
	byName map[string]*Tier
}

func newTiers() *Tiers { return &Tiers{byName: map[string]*Tier{"": new(Tier)}} }

// Get returns the counts of a tier; "" is for sessions without one.
func (t *Tiers) Get(name string) *Tier {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c := t.byName[name]; c != nil {
		return c
	}
	if len(t.byName) >= maxTiers {
		name = "other"
	}
	c := t.byName[name]
	if c == nil {
		c = new(Tier)
		t.byName[name] = c
	}
	return c
}

// Each calls f for every tier. f may take its time: sessions do not wait for it.
func (t *Tiers) Each(f func(name string, c *Tier)) {
	t.mu.Lock()
	all := maps.Clone(t.byName)
	t.mu.Unlock()
	for name, c := range all {
		f(name, c)
	}
}

// Sent returns the bytes of content sent to all tiers.
func (t *Tiers) Sent() (bytes uint64) {
	t.Each(func(_ string, c *Tier) { bytes += c.Egress.Bytes.Load() })
	return bytes
}

// MoveTo counts a seated session in another tier from now on: as closed in the old one, and as opened in the new one.
func (s *Session) MoveTo(tier string) {
	before := s.change(func(st *Status) { st.Grant.Tier = tier })
	s.enterTier(tier)
	s.table.Tiers.Get(before.Grant.Tier).closed.Add(1)
}

func (s *Session) enterTier(name string) {
	tier := s.table.Tiers.Get(name)
	s.Counters.Store(&tier.Counters)
	tier.opened.Add(1)
}
