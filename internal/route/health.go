package route

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Health is how far a link can be relied on.
type Health uint8

const (
	// Healthy: nothing speaks against the link.
	Healthy Health = iota
	// Suspect: it answers late, or has not been answering for long.
	Suspect
	// Down: it does not answer now.
	Down
)

// String is the word shown to operators.
func (h Health) String() string { return [...]string{"healthy", "suspect", "down"}[h] }

// Surcharges are added to the price of a route. They are announced with it, so that relays further
// down leave the route too, also those that know only prices.
const (
	SurchargeFull    = 1 << 29 // the broadcast does not fit into the capacity of a link
	SurchargeSuspect = 1 << 30
	SurchargeDown    = 1 << 40
)

// trouble is what is wrong with a route; higher is worse.
type trouble uint8

const (
	noTrouble trouble = iota
	troubleFull
	troubleSuspect
	troubleDown
)

func (t trouble) surcharge() uint64 {
	return [...]uint64{0, SurchargeFull, SurchargeSuspect, SurchargeDown}[t]
}

// withoutSurcharges returns the prices in a cost, which operators keep below the smallest surcharge.
func withoutSurcharges(cost uint64) uint64 { return cost % SurchargeFull }

// troubleIn returns the worst trouble that a cold cost tells of. MaxCost means that a relay is
// leaving, and it delivers until it has.
func troubleIn(cold uint64) trouble {
	t := troubleDown
	for cold < t.surcharge() {
		t--
	}
	if cold == MaxCost {
		return noTrouble
	}
	return t
}

// trouble returns the worst trouble on the whole way, as far as the prices tell.
func (r *received) trouble() trouble { return max(r.health.trouble(), r.upstreamTrouble()) }

// upstreamTrouble is the same up to the neighbour.
func (r *received) upstreamTrouble() trouble {
	_, cold := r.offered()
	if cold == MaxCost {
		cold = r.heightCost()
	}
	return troubleIn(cold)
}

// assess updates the health of all routes, and reports whether a surcharge has changed.
func (e *entry) assess(now instant) (changed bool) {
	e.sought = e.hearsOfOutage()
	retry := e.retryStarved.past(now)
	if retry {
		e.retryStarved = 0
	}
	for i := range e.routes {
		r, media := &e.routes[i], noNews
		if retry && !e.serves(r) {
			media = mediaMayFlow
		}
		changed = e.observe(r, media, now) || changed
	}
	return changed
}

// observe is the only place where the health of a route changes. It reports whether the surcharge has.
func (e *entry) observe(r *received, media mediaEvent, now instant) (changed bool) {
	before := r.health
	r.health = before.next(observation{
		link: r.link.Health, upstream: r.upstreamTrouble(), slowUplink: e.avoided(r, tooSlow) && r.direct(),
		needed: e.needed(), fits: e.fits(r, now), media: media,
	})
	if r.health == before && !r.health.full {
		return false
	}
	r.link.surcharged.put(e, r.health.condition != trusted || r.health.full && e.rate > 0)
	return r.health.surcharge() != before.surcharge()
}

// Ask records whether a request for a name waits for its answer. The health of links then counts as if the name were
// carried, but there is no discount, since nothing is paid for yet.
func (t *Table) Ask(now time.Time, name string, on bool) []Change {
	e := t.names[name]
	if e == nil || e.asked == on {
		return nil
	}
	e.asked = on
	return t.review(nil, e, t.epoch.at(now), false)
}

// needed reports whether anybody depends on the name's route, or soon may.
func (e *entry) needed() bool { return e.carry.on() || e.sought || e.asked && len(e.routes) > 0 }

// Sought reports whether a neighbour's route to a name is down. Somebody may then need ours, so its link should be
// probed even while it is idle: a route over a dead link would hide the ones that work.
func (t *Table) Sought(name string) bool {
	e := t.names[name]
	return e != nil && e.sought
}

// hearsOfOutage reports whether a neighbour announces the surcharge for that, and not just a publisher's high price.
func (e *entry) hearsOfOutage() bool {
	for i := range e.routes {
		if r := &e.routes[i]; r.upstreamTrouble() == troubleDown && r.metrics().Price < SurchargeDown {
			return true
		}
	}
	return false
}

// Starved reports whether the media of a name has stopped, or is far behind. While it has and a link on its
// route is suspect, the route counts as down, so that a standby can take over. While media flows, a last route that
// seems outdated is kept.
func (t *Table) Starved(now time.Time, name string, on bool) []Change {
	e := t.names[name]
	if e == nil {
		return nil
	}
	at, media := t.epoch.at(now), mediaMayFlow
	if on {
		media = mediaStopped
	} else {
		e.extendTolerance(at)
	}
	if r := e.current(); r == nil || !e.observe(r, media, at) {
		return nil
	}
	return t.review(nil, e, at, true)
}

// starvedFor is how long a route stays starved after it was left, since nothing shows when it would deliver again.
// That is enough for a standby to take over if the other routes starve as well.
const starvedFor = 2 * time.Second

// HasRelays reports whether any neighbour is a relay.
func (t *Table) HasRelays() bool { return len(t.relays) > 0 }

// entrySet is a set of names. The zero value is empty.
type entrySet map[*entry]struct{}

// put adds or removes e.
func (s *entrySet) put(e *entry, in bool) {
	switch {
	case !in:
		delete(*s, e)
	case *s == nil:
		*s = entrySet{e: {}}
	default:
		(*s)[e] = struct{}{}
	}
}

// affected returns the names for which the health or load of a link matters, sorted.
func (t *Table) affected(k *link) []*entry {
	names := slices.Collect(maps.Keys(k.surcharged))
	for e := range t.carried {
		if r := e.from(k.peer); r != nil && r.health.condition == trusted {
			names = append(names, e)
		}
	}
	slices.SortFunc(names, func(a, b *entry) int { return strings.Compare(a.name, b.name) })
	return slices.Compact(names)
}

// trouble is that of the route, and slow delivery counts as suspect.
func (e *entry) trouble(r *received) trouble {
	if e.avoided(r, tooSlow) {
		return max(r.trouble(), troubleSuspect)
	}
	return r.trouble()
}

// HasStandby reports whether a name is pulled from its publisher directly, and another publisher is
// ready to take over.
func (t *Table) HasStandby(name string) bool {
	e := t.names[name]
	if e == nil {
		return false
	}
	current := e.current()
	return current != nil && current.relays() < 1 && e.best(func(r *received) bool {
		return !r.link.gone && r.trouble() < troubleDown && r.chain.publisher() != current.chain.publisher()
	}) != nil
}

// withheld reports whether a reader is better told nothing: the route is down, the reader's protocol
// has no price to say so, and it has announced that it knows another way.
func (e *entry) withheld(current *received, r Reader) bool {
	return current.trouble() == troubleDown && r.ID != 0 && e.best(func(c *received) bool {
		return c.link.ID == r.ID && c.link.WireCost == CostNone && !c.link.gone && c.chain.publisher() == current.chain.publisher()
	}) != nil
}

// Healths returns the health of each neighbour that has a hop id and is not healthy.
func (t *Table) Healths() map[uint64]Health {
	all := make(map[uint64]Health)
	for k := range t.unhealthy {
		if k.ID != 0 {
			all[k.ID] = max(all[k.ID], k.Health)
		}
	}
	return all
}

// listHealth keeps Table.unhealthy up to date after a link has changed.
func (t *Table) listHealth(k *link) {
	if delete(t.unhealthy, k); k.Health != Healthy && !k.gone {
		t.unhealthy[k] = struct{}{}
	}
}
