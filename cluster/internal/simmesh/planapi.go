package simmesh

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

const (
	// planEvery is how often the API plans, and listRefresh how often it has relays ask for their lists.
	planEvery   = 2 * time.Second
	listRefresh = 5 * time.Second
	// lostAfter is how long the API takes to notice that a relay has died.
	lostAfter = 6 * time.Second
	// defaultCents is what a relay charges for a gigabyte that it sends.
	defaultCents = 10
)

// planAPI stands in for the control API of a fleet with planned trees, in which each relay is the origin of a region. It
// runs the real planner on what the script says.
type planAPI struct {
	planner treeplan.Planner
	plan    *treeplan.Plan           // outlasts a restart, as in a store
	outages int                      // steps that keep it dead
	stuck   bool                     // it answers but no longer plans, which the checks must notice
	seen    map[*Relay]time.Duration // when each relay last ran
	cents   map[*Relay]int
}

// startAPI gives every relay its first list, and plans from then on.
func (j *judge) startAPI(s simscript.Script) {
	j.api = &planAPI{seen: map[*Relay]time.Duration{}, cents: map[*Relay]int{}}
	for _, r := range j.m.relays {
		j.api.seen[r], j.api.cents[r] = j.now(), defaultCents
		r.listCache = j.m.t.TempDir() + "/peers.json"
	}
	for _, step := range s.Steps("relay") {
		j.setTariff(step)
	}
	j.replan()
	j.every(j.now()+planEvery, planEvery, func() bool { j.replan(); return true })
}

func (j *judge) setTariff(s simscript.Step) {
	r := j.m.Relay(s.Target)
	j.api.cents[r] = s.Int("cents", j.api.cents[r])
}

// killAPI makes all requests for lists fail. The planner forgets all but the plan in force.
func (j *judge) killAPI() (restart func()) {
	j.api.outages++
	j.api.planner = treeplan.Planner{}
	for _, r := range j.m.relays {
		r.list.current.Store(nil)
	}
	return func() { j.api.outages-- }
}

// cents returns the price of a gigabyte that one relay sends to another.
func (j *judge) cents(from, to *Relay) int {
	return cmp.Or(j.between(from, to).cents, j.api.cents[from])
}

// budget returns how much later than over its direct link a relay may get a broadcast.
func (j *judge) budget() time.Duration {
	if !j.settings.Has("budget") {
		return treeplan.NoBudget
	}
	return time.Duration(j.settings.Int("budget", 0)) * time.Millisecond
}

// replan runs the planner and updates the lists of all relays, unless the API is dead.
func (j *judge) replan() {
	for _, r := range j.aliveRelays() {
		j.api.seen[r] = j.now()
	}
	if j.api.outages > 0 || j.api.stuck {
		return
	}
	next := j.api.planner.Next(time.Now(), j.api.plan, j.network(), j.streams())
	if next != j.api.plan {
		j.trace("plan for %v: links %v", next.Regions, next.Links)
	}
	j.api.plan = next
	for _, r := range j.m.relays {
		j.m.check(r.list.setPlanned(j.listing(r)))
	}
}

func (j *judge) lost(r *Relay) bool { return j.now()-j.api.seen[r] >= lostAfter }

func (j *judge) network() treeplan.Network {
	relays := slices.DeleteFunc(slices.Clone(j.m.relays), j.lost)
	var regions []treeplan.Region
	for _, r := range relays {
		isSource := slices.ContainsFunc(j.publishers, func(p *scriptPublisher) bool { return slices.Contains(p.relays, r) })
		regions = append(regions, treeplan.Region{ID: r.name, Source: isSource, Leaf: r.draining.Load()})
	}
	n := treeplan.NewNetwork(regions, j.m.relays[0].name, j.budget())
	for from, sender := range relays {
		for to, receiver := range relays {
			if l := j.between(sender, receiver); l != nil {
				n.Links[from][to] = treeplan.Link{
					Price: float64(j.cents(sender, receiver)) / 100, RoundTrip: 2 * l.delay, Stated: true,
					Down: l.unlisted == 0 && !l.connected(),
				}
			}
		}
	}
	return n
}

// streams returns the paths that are watched, each from where it enters the fleet for the first of its viewers.
func (j *judge) streams() (all []treeplan.Stream) {
	for i, path := range j.paths {
		s := treeplan.Stream{Path: path, Mbps: float64(j.settings.Bitrate(i)) / 1e6}
		for _, v := range j.watching() {
			r := v.relay()
			if r == nil {
				continue
			}
			s.Audience = append(s.Audience, r.name)
			if hops := r.Hops(path); len(hops) > 0 {
				s.Source = cmp.Or(s.Source, hops[0])
			}
		}
		all = append(all, s)
	}
	return all
}

// listing returns what the API tells a relay.
func (j *judge) listing(r *Relay) *listing {
	list := &listing{plan: j.api.plan, entries: r.entries()}
	for _, l := range j.links {
		if side := l.side(r); l.onDemand && side >= 0 {
			other := l.relays()[1-side]
			if list.plan.Dials(r.name, other.name) {
				list.entries = append(list.entries, peers.Entry{Key: peers.Key(other.url()), Cost: peers.Fixed(l.fixedCost())})
			}
		}
	}
	list.trees = &treelist.List{Relays: map[string]treelist.TreeRelay{}, Branches: list.plan.Branches(r.name)}
	for _, other := range j.m.relays {
		list.trees.Relays[other.name] = treelist.TreeRelay{URL: other.url(), ID: other.id}
	}
	return list
}

func (l *Link) fixedCost() uint64 {
	cost, err := strconv.ParseUint(l.cost, 10, 64)
	l.m.check(err)
	return cost
}

// sampleLists notes which of the links on demand a relay has been told to dial.
func (j *judge) sampleLists() {
	for _, l := range j.links {
		if !l.onDemand {
			continue
		}
		l.unlisted = 1
		if l.from.list.served.Load().dials(l.to) || l.to.list.served.Load().dials(l.from) {
			l.unlisted = 0
		}
	}
}
