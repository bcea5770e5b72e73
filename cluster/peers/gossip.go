package peers

import (
	"errors"
	"maps"
	"slices"
	"time"
)

// How long withdrawn announcements are kept, because relays restart and links break.
const (
	Sweep = 30 * time.Second // interval at which to call Adverts.Sweep
	Stale = time.Minute      // age at which Sweep drops a withdrawn relay
)

// MaxAdverts limits the announcements that are tracked.
const MaxAdverts = 2048

// ErrFull is returned for announcements beyond MaxAdverts.
var ErrFull = errors.New("too many cluster advertisements")

// Route is how an announcement reached us.
type Route struct {
	Hops []uint64 // from the announcing relay to us
	Cost uint64
}

// Origin returns the hop id of the announcing relay; 0 = unknown.
func (r Route) Origin() uint64 {
	if len(r.Hops) == 0 {
		return 0
	}
	return r.Hops[0]
}

// Node is a relay that announces itself, or did until recently.
type Node struct {
	Key   Key
	Entry Entry // according to the announcement that applies
	Route Route
	Live  bool // false = withdrawn, but not dropped yet
}

// Adverts tracks the announcements of relays. A relay may announce several spellings of its URL, of which the newest
// applies. After its last announcement is withdrawn, the relay is kept until Sweep drops it. Create it with NewAdverts.
type Adverts struct {
	nodes  map[Key]*advertised
	byPath map[string]Key
}

type advertised struct {
	live []advert // newest last
	gone advert   // last element of live when that became empty
	at   time.Time
}

type advert struct {
	path  string
	entry Entry
	route Route
}

// NewAdverts returns an empty Adverts.
func NewAdverts() *Adverts {
	return &Adverts{nodes: make(map[Key]*advertised), byPath: make(map[string]Key)}
}

func (n *advertised) counting() advert {
	if len(n.live) == 0 {
		return n.gone
	}
	return n.live[len(n.live)-1]
}

// Announce records a new announcement, or a new route of a known one, and returns the settings that apply to its relay.
// After an error nothing has changed.
func (a *Adverts) Announce(path string, r Route) (Entry, error) {
	if k, ok := a.byPath[path]; ok {
		n := a.nodes[k]
		i := slices.IndexFunc(n.live, func(ad advert) bool { return ad.path == path })
		n.live[i].route = r
		return n.counting().entry, nil
	}
	e, err := ParseAdvert(path)
	switch {
	case err != nil:
		return Entry{}, err
	case len(a.byPath) >= MaxAdverts || a.nodes[e.Key] == nil && len(a.nodes) >= MaxAdverts:
		return Entry{}, ErrFull
	}
	a.byPath[path] = e.Key
	n := a.nodes[e.Key]
	if n == nil {
		n = new(advertised)
		a.nodes[e.Key] = n
	}
	n.live = append(n.live, advert{path, e, r})
	return e, nil
}

// Withdraw records that an announcement was withdrawn. ok reports whether its relay still has another, with the
// settings in e.
func (a *Adverts) Withdraw(now time.Time, path string) (e Entry, ok bool) {
	k, known := a.byPath[path]
	if !known {
		return Entry{}, false
	}
	delete(a.byPath, path)
	n := a.nodes[k]
	i := slices.IndexFunc(n.live, func(ad advert) bool { return ad.path == path })
	n.gone, n.at = n.live[i], now
	n.live = slices.Delete(n.live, i, i+1)
	return n.counting().entry, len(n.live) > 0
}

// Sweep drops relays that were withdrawn at least Stale ago, and returns them in order.
func (a *Adverts) Sweep(now time.Time) (stale []Key) {
	for _, k := range slices.Sorted(maps.Keys(a.nodes)) {
		if n := a.nodes[k]; len(n.live) == 0 && now.Sub(n.at) >= Stale {
			delete(a.nodes, k)
			stale = append(stale, k)
		}
	}
	return stale
}

// Reprieve restarts the time of all withdrawn relays. It is for a relay that was cut off from all others, and therefore
// lost their announcements.
func (a *Adverts) Reprieve(now time.Time) {
	for _, n := range a.nodes {
		n.at = now
	}
}

// Nodes returns the known relays ordered by key.
func (a *Adverts) Nodes() []Node {
	nodes := make([]Node, 0, len(a.nodes))
	for _, k := range slices.Sorted(maps.Keys(a.nodes)) {
		n, _ := a.Node(k)
		nodes = append(nodes, n)
	}
	return nodes
}

// Node returns a known relay.
func (a *Adverts) Node(k Key) (n Node, ok bool) {
	known := a.nodes[k]
	if known == nil {
		return n, false
	}
	ad := known.counting()
	return Node{Key: k, Entry: ad.entry, Route: ad.route, Live: len(known.live) > 0}, true
}

// Names returns the announced relays by hop id, except for those that share one.
func (a *Adverts) Names() map[uint64]Key {
	names := make(map[uint64]Key, len(a.nodes))
	for k, n := range a.nodes {
		if len(n.live) == 0 {
			continue
		}
		id := n.counting().route.Origin()
		if _, taken := names[id]; taken || id == 0 {
			k = ""
		}
		names[id] = k
	}
	return names
}

// Named returns the announced relay with a hop id. ok is false if there is none, or more than one.
func (a *Adverts) Named(id uint64) (k Key, ok bool) {
	for at, n := range a.nodes {
		if id == 0 || len(n.live) == 0 || n.counting().route.Origin() != id {
			continue
		}
		if ok {
			return "", false
		}
		k, ok = at, true
	}
	return k, ok
}

// Twin returns another announced relay with the same hop id, the first by key. Such relays hide each other's
// broadcasts.
func (a *Adverts) Twin(k Key) (twin Key, ok bool) {
	n := a.nodes[k]
	if n == nil || len(n.live) == 0 || n.counting().route.Origin() == 0 {
		return "", false
	}
	id := n.counting().route.Origin()
	for at, other := range a.nodes {
		if at != k && len(other.live) > 0 && other.counting().route.Origin() == id && (!ok || at < twin) {
			twin, ok = at, true
		}
	}
	return twin, ok
}
