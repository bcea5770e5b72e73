package sessions

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/token"
)

// Package rights says which seats are for one viewer. The newest session that watches from such a seat
// stays: an older one may be what a failover has left behind. The API applies the same rule between relays.
const (
	seatPeriod = time.Second
	// seatGrace is how many periods a session subscribes before it counts. Renewals, failovers and probes overlap for less.
	seatGrace = 10
	// seatDispute is how long there is no grace after an eviction, or two viewers could take turns and hardly notice.
	seatDispute = time.Minute
)

// seatInUse is the reason with which an evicted session is closed.
const seatInUse = "seat-in-use"

// occupant is a session with a token for one viewer.
type occupant struct {
	id         uint64
	seat       string
	subscribes bool
	engine     session.Engine
}

// seatRule decides who may watch from a seat. The zero value is ready.
type seatRule struct {
	mu       sync.Mutex
	periods  map[uint64]int       // how long each session has subscribed
	holders  map[string]occupant  // by seat
	disputed map[string]time.Time // until when, by seat
}

// sweep takes all occupants, oldest first, once a period. It returns those to evict.
func (r *seatRule) sweep(now time.Time, all []occupant) (evict []occupant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.disputed, func(_ string, until time.Time) bool { return !now.Before(until) })
	before := r.periods
	r.periods, r.holders = make(map[uint64]int), make(map[string]occupant)
	for _, o := range all {
		r.periods[o.id] = before[o.id]
		if !o.subscribes {
			continue
		}
		r.periods[o.id]++
		if _, disputed := r.disputed[o.seat]; !disputed && r.periods[o.id] <= seatGrace {
			continue
		}
		if older, taken := r.holders[o.seat]; taken {
			evict = append(evict, older)
		}
		r.holders[o.seat] = o
	}
	for _, o := range evict {
		r.disputeLocked(now, o.seat)
	}
	return evict
}

// vacate returns the holders of seats, who are to be evicted. Other ids are ignored.
func (r *seatRule) vacate(now time.Time, seats []string) (evict []occupant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, seat := range seats {
		if o, ok := r.holders[seat]; ok {
			evict = append(evict, o)
			delete(r.holders, seat)
			r.disputeLocked(now, seat)
		}
	}
	return evict
}

func (r *seatRule) disputeLocked(now time.Time, seat string) {
	if r.disputed == nil {
		r.disputed = make(map[string]time.Time)
	}
	r.disputed[seat] = now.Add(seatDispute)
}

// WatchSeats keeps one viewer on each seat that is for one, until ctx ends.
func (t *Table) WatchSeats(ctx context.Context) error {
	for now := range timing.Ticks(ctx, seatPeriod) {
		evict(t.seats.sweep(now, t.occupants()))
	}
	return context.Cause(ctx)
}

func (t *Table) occupants() (all []occupant) {
	t.mu.Lock()
	for _, s := range t.all {
		if st := s.Status(); st.Engine != nil && st.Grant.Scope != "" {
			var file *token.ScopeFile
			if st.Grant.ScopeFile != nil {
				file = st.Grant.ScopeFile()
			}
			if seat := st.Grant.Credential().Seat(file); seat != "" {
				all = append(all, occupant{id: s.ID, seat: seat, engine: st.Engine})
			}
		}
	}
	t.mu.Unlock()
	for i := range all {
		all[i].subscribes = !all[i].engine.Idle()
	}
	slices.SortFunc(all, func(a, b occupant) int { return cmp.Compare(a.id, b.id) })
	return all
}

// TakenSeats returns the ids of the seats for one viewer from which somebody watches, in no order.
func (t *Table) TakenSeats() []string {
	t.seats.mu.Lock()
	defer t.seats.mu.Unlock()
	return slices.Collect(maps.Keys(t.seats.holders))
}

// VacateSeats ends the sessions that watch from the seats among ids, and returns how many there were.
func (t *Table) VacateSeats(ids []string) int { return evict(t.seats.vacate(time.Now(), ids)) }

func evict(all []occupant) int {
	for _, o := range all {
		o.engine.Close(session.CodeUnauthorized, seatInUse)
	}
	return len(all)
}
