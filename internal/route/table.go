package route

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"
)

// Reasons why a hop list is refused. The peer then has no route to the name until it sends another
// list.
var (
	ErrLoop    = errors.New("hop list holds this relay or one relay twice")
	ErrTooLong = errors.New("hop list is longer than allowed")
	// ErrNoLink: the peer is unknown, SetLink has to be called first.
	ErrNoLink = errors.New("route from a peer without a link")
)

// maxHops is the longest list in any protocol.
const maxHops = 32

// Config must not change after New.
type Config struct {
	// Self is this relay's hop id; 0 = none, and loops through it are not detected.
	Self uint64
	// MaxHops is the longest list that is accepted; lists with one hop less are announced. 1 to 32;
	// 0 = 32.
	MaxHops int
	// Linger is how long the routes of a lost connection remain announced; 0 = not at all.
	Linger time.Duration
	// Batch bounds how many names one call reviews; 0 = no bound. The others are due immediately, see
	// [Table.Next].
	Batch int
}

// Table has the routes that a relay knows, and chooses one for each name and reader. It has no
// clock, lock or goroutine: the caller passes the time, which must not go back, and calls one
// method at a time. The number of names is unlimited, so the caller has to limit what a peer can
// announce.
//
// Methods return changes sorted by name, each name at most once.
type Table struct {
	cfg       Config
	epoch     epoch
	links     map[Peer]*link
	names     map[string]*entry
	chains    chains
	relays    relayIDs
	sender    sender
	agenda    agenda
	backlog   []*entry // names that wait to be reviewed, the next ones last
	carried   entrySet // names that are pulled through us, asked for or sought
	limited   []*link  // links with a capacity
	balanceAt instant  // when the next reservation on a link with a capacity ends
	unhealthy map[*link]struct{}
	plan      Plan // nil = none
	arrivals  uint64
	hops      []uint64 // buffer for building lists
}

// New returns an empty table.
func New(cfg Config) *Table {
	cfg.MaxHops = cmp.Or(cfg.MaxHops, maxHops)
	return &Table{
		cfg: cfg, links: make(map[Peer]*link), names: make(map[string]*entry), chains: make(chains), relays: make(relayIDs),
		unhealthy: make(map[*link]struct{}), sender: sender{links: make(map[uint64][]*link)},
	}
}

// SetLink adds or changes a connection: its identity, price or GOAWAY. This updates the price of
// all its routes.
func (t *Table) SetLink(now time.Time, p Peer, l Link) []Change {
	at := t.epoch.at(now)
	k := t.links[p]
	switch {
	case p.IsLocal():
		return nil
	case k == nil:
		k = &link{Link: l, peer: p}
		t.links[p] = k
		t.relays.update(k)
		t.sender.update(k, at)
		t.listLimited(k)
		t.listHealth(k)
		return nil
	case k.Link == l || k.gone:
		return nil
	}
	if l.Capacity > 0 && l.differsOnlyInCapacity(k.Link) {
		return t.setCapacity(k, l.Capacity, at)
	}
	k.Health = l.Health
	if t.listHealth(k); k.Link == l {
		return t.reviewAll(t.affected(k), at)
	}
	id, paid := k.senderID, t.sender.pays(k.senderID)
	k.Link = l
	t.relays.update(k)
	t.sender.update(k, at)
	t.listLimited(k)
	if k.senderID == id && t.sender.pays(id) != paid { // every offer to the neighbour has that price
		return t.reviewAll(t.allNames(), at)
	}
	return t.reviewAll(k.entries, at)
}

// Learn adds or updates an announcement. An error means that the hop list is refused and the peer
// has no route; the returned changes are valid in any case.
func (t *Table) Learn(now time.Time, p Peer, name string, r Route) ([]Change, error) {
	at := t.epoch.at(now)
	k := t.linkOf(p)
	if k == nil || k.gone {
		return nil, ErrNoLink
	}
	refused, err := t.read(k, r.Hops)
	e := t.entry(name)
	got := received{
		link: k, chain: t.chains.take(t.hops), warm: min(r.Warm, MaxCost), cold: min(r.Cold, MaxCost), refused: refused,
	}
	if r.Metrics != nil && !p.IsLocal() {
		got.setMetrics(*r.Metrics, t.cfg.Self)
	}
	if got.relays() > 0 {
		t.sender.learn(k, r.Metrics, at)
	}
	changed := t.put(e, k, got)
	e.compareWithOthers(k)
	if !k.forwards && !p.IsLocal() && e.from(p).relays() > 0 {
		k.forwards = true
		t.relays.update(k)
	}
	if k.ID != 0 {
		e.dropWithdrawal(k.ID)
	}
	return t.review(nil, e, at, changed), err
}

// linkOf returns the link of a peer. Links of this process are created on demand.
func (t *Table) linkOf(p Peer) *link {
	k := t.links[p]
	if k == nil && p.IsLocal() {
		k = &link{peer: p}
		t.links[p] = k
	}
	return k
}

func (t *Table) entry(name string) *entry {
	e := t.names[name]
	if e == nil {
		e = &entry{name: name}
		t.names[name] = e
	}
	return e
}

// read copies the list to t.hops as it is stored, and checks it.
func (t *Table) read(k *link, hops []uint64) (State, error) {
	t.hops = t.hops[:0]
	if k.peer.IsLocal() {
		return Standby, nil
	}
	long := len(hops) > wireHops
	t.hops = stamp(t.hops, hops[:min(len(hops), wireHops)], k.Stamp)
	switch self := t.cfg.Self; {
	case self != 0 && slices.Contains(t.hops, self), repeats(t.hops):
		return Looped, ErrLoop
	case long || len(t.hops) > t.cfg.MaxHops:
		return TooLong, ErrTooLong
	}
	return Standby, nil
}

// put stores a route and returns whether anything has changed.
func (t *Table) put(e *entry, k *link, r received) bool {
	old := e.from(k.peer)
	if old == nil {
		t.arrivals++
		r.arrival, r.at = t.arrivals, int32(len(k.entries))
		e.routes = append(e.routes, r)
		k.entries = append(k.entries, e)
		return true
	}
	r.arrival, r.at, r.health, r.presence, r.grade = old.arrival, old.at, old.health, old.presence, old.grade
	r.contradictedBy, r.outdated, r.planned = old.contradictedBy, old.outdated, old.planned
	if r.stated.Equal(old.stated) {
		r.stated = old.stated
	}
	t.chains.release(old.chain)
	changed := *old != r
	*old = r
	return changed
}

// Withdraw removes an announcement because the peer has withdrawn it. If that is a relay, other
// routes through it are hidden for a moment. Routes through a publisher may still be valid, as it
// may have moved. So may those through a relay whose link is not healthy: the message can be seconds
// old, and the relay have the name again. Unknown names are ignored.
func (t *Table) Withdraw(now time.Time, p Peer, name string) []Change {
	at := t.epoch.at(now)
	k, e := t.links[p], t.names[name]
	if k == nil || e == nil || k.gone || e.from(p) == nil {
		return nil
	}
	withdrawn := *e.from(p)
	t.remove(e, k)
	if k.relay() && k.ID != 0 && k.Health == Healthy && !e.announcedBy(k.ID) {
		e.noteWithdrawal(&withdrawn, at)
	}
	return t.review(nil, e, at, true)
}

// remove removes the route of a link and returns whether there was one.
func (t *Table) remove(e *entry, k *link) bool {
	r := e.from(k.peer)
	if r == nil {
		return false
	}
	t.chains.release(r.chain)
	k.drop(r.at)
	k.surcharged.put(e, false)
	last := len(e.routes) - 1
	*r = e.routes[last]
	e.routes[last] = received{}
	e.routes = e.routes[:last]
	e.forgetContradictions(k)
	if len(k.entries) == 0 && (k.gone || k.peer.IsLocal()) {
		delete(t.links, k.peer)
	}
	return true
}

// Lose removes all routes of a lost connection, or lets them linger if Config says so. The peer
// must not be used afterwards.
func (t *Table) Lose(now time.Time, p Peer) []Change {
	at := t.epoch.at(now)
	k := t.links[p]
	if k == nil || k.gone {
		return nil
	}
	k.gone = true
	t.relays.update(k)
	t.sender.update(k, at)
	t.listLimited(k)
	t.listHealth(k)
	touched := append(t.dropDownstream(k), k.entries...)
	if k.until = at; !p.IsLocal() { // a review removes the routes whose time is over
		k.until = at.add(t.cfg.Linger)
	}
	if len(k.entries) == 0 {
		delete(t.links, p)
	}
	return t.reviewAll(touched, at)
}

// dropDownstream is called when a link no longer pulls anything from us. It returns the names.
func (t *Table) dropDownstream(k *link) (names []*entry) {
	for len(k.pulls) > 0 {
		e := k.pulls[len(k.pulls)-1]
		e.setDownstream(k, false)
		names = append(names, e)
	}
	return names
}

// Carry records whether a subscription pulls a name through us. Names without a route are
// remembered.
func (t *Table) Carry(now time.Time, name string, on bool) []Change {
	at := t.epoch.at(now)
	if !on && t.names[name] == nil {
		return nil
	}
	e := t.entry(name)
	e.carry.set(at, on)
	return t.review(nil, e, at, false)
}

// Feed records whether another relay pulls a name from us. Unless its metrics say otherwise, what it announces is
// then only its fallback, which we use if there is no other route. Clients need not be reported.
func (t *Table) Feed(now time.Time, name string, p Peer, on bool) []Change {
	at := t.epoch.at(now)
	k := t.links[p]
	if k == nil || k.gone || p.IsLocal() || !on && t.names[name] == nil {
		return nil
	}
	e := t.entry(name)
	return t.review(nil, e, at, e.setDownstream(k, on))
}

// Advance does what is due. Call it at the time that Next returns; other calls do no harm.
func (t *Table) Advance(now time.Time) []Change {
	at := t.epoch.at(now)
	changes := t.reviewBacklog(nil, at)
	if t.sender.nextAt.past(at) {
		changes = append(changes, t.applySendPrice(at)...)
	}
	if t.balanceAt.past(at) {
		changes = t.balanceAll(changes, at)
	}
	for n := 0; t.agenda.next().past(at) && (t.cfg.Batch == 0 || n < t.cfg.Batch); n++ {
		changes = t.review(changes, t.agenda[0], at, false)
	}
	return sorted(changes)
}

// Next returns when to call Advance; zero = not for now.
func (t *Table) Next() time.Time {
	if len(t.backlog) > 0 {
		return t.epoch.time(t.epoch.last)
	}
	next := sooner(t.agenda.next(), t.balanceAt)
	return t.epoch.time(sooner(next, t.sender.nextAt))
}

// review decides about a name and appends its changes. touched: its routes have changed.
func (t *Table) review(changes []Change, e *entry, at instant, touched bool) []Change {
	serving, shown, delayed := e.serving, e.shown, e.former
	e.sendPrice = t.sender.price
	touched = t.expire(e, at) || touched
	touched = t.plan != nil && t.applyPlan(e) || touched
	touched = e.assess(at) || touched
	touched = e.markOutdated() || touched
	touched = e.awaitCorrections(at) || touched
	t.choose(e, at)
	if !serving.equal(e.serving) {
		e.skip(serving)
	}
	if serving.peer != e.serving.peer {
		e.cause = e.causeToLeave(serving.peer)
		if left := e.from(serving.peer); left != nil && left.health.condition == starved {
			e.retryStarved = at.add(starvedFor)
		}
	}
	touched = e.chooseSecond() || touched
	e.book(at)
	if e.listed != e.needed() {
		e.listed = e.needed()
		t.carried.put(e, e.listed)
	}
	e.show(at)
	t.agenda.schedule(e, e.deadline())
	if e.idle() {
		delete(t.names, e.name)
	}
	moved := !serving.equal(e.serving)
	if !touched && !moved && shown.equal(e.shown) && shown.metrics.Equal(e.shown.metrics) && delayed == e.former {
		return changes
	}
	return append(changes, Change{Name: e.name, Serving: moved})
}

// expire removes what has expired, and returns whether that changes the available routes.
func (t *Table) expire(e *entry, at instant) (any bool) {
	for i := len(e.routes) - 1; i >= 0; i-- {
		if k := e.routes[i].link; k.gone && k.until.past(at) {
			if k.peer == e.serving.peer && k.relay() {
				e.calmUntil = at.add(calmTime)
			}
			any = t.remove(e, k)
		}
	}
	any = any || e.viewed.grace.past(at)
	e.carry.expire(at)
	e.viewed.expire(at)
	e.flaps.expire(at)
	any = e.holdDown.expire(at) || any
	any = e.retrySilent(at) || any
	return e.expireWithdrawals(at) || any
}

// sorted sorts changes by name and merges those of the same name.
func sorted(changes []Change) []Change {
	slices.SortStableFunc(changes, func(a, b Change) int { return strings.Compare(a.Name, b.Name) })
	merged := changes[:0]
	for _, c := range changes {
		if last := len(merged) - 1; last >= 0 && merged[last].Name == c.Name {
			merged[last].Serving = merged[last].Serving || c.Serving
		} else {
			merged = append(merged, c)
		}
	}
	return merged
}

// Names returns the names that have a serving route, in no particular order.
func (t *Table) Names() iter.Seq[string] {
	return func(yield func(string) bool) {
		for name, e := range t.names {
			if e.serving.chain != nil && !yield(name) {
				return
			}
		}
	}
}
