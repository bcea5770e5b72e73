package peers

import (
	"maps"
	"slices"
)

// Owner is a source of wanted peers. If several want a peer, the settings of the lowest apply.
type Owner uint8

// The owners.
const (
	Static Owner = iota // configuration
	API                 // list of cluster.connect_api
	Gossip              // announcement of the peer itself
	DNS                 // address of the name of cluster.dns
	owners
)

func (o Owner) String() string { return [...]string{"connect", "connect_api", "gossip", "dns"}[o] }

// ActionKind is what to do about a link.
type ActionKind uint8

// The kinds of actions.
const (
	Nothing ActionKind = iota
	Dial               // create a link
	Redial             // replace the session once one with the new settings is up
	Reprice            // change the cost of the session
	Stop               // close the link
)

func (k ActionKind) String() string {
	return [...]string{"nothing", "dial", "redial", "reprice", "stop"}[k]
}

// Action is the required change of a link.
type Action struct {
	Kind  ActionKind
	Entry Entry // the settings that apply now, or for Stop those before
	Owner Owner // owner of the settings
	// Handed: the settings of another owner apply now. Not set for Dial and Stop.
	Handed bool
}

// Set tracks which owners want which peers, with the settings of each. Those of the first owner apply. Create it with
// NewSet.
type Set struct {
	own   Key
	peers map[Key]*wishes
}

type wishes struct {
	entries [owners]Entry
	wanted  [owners]bool
}

// NewSet returns an empty set for the relay with key own, "" = none, which is never linked to itself.
func NewSet(own Key) *Set { return &Set{own: own, peers: make(map[Key]*wishes)} }

// first returns the owner whose settings apply, if any.
func (w *wishes) first() (o Owner, ok bool) {
	i := slices.Index(w.wanted[:], true)
	return Owner(max(i, 0)), i >= 0
}

// Want records that an owner wants a peer, and replaces its earlier settings.
func (s *Set) Want(o Owner, e Entry) Action {
	if e.Key == s.own {
		return Action{}
	}
	return s.change(e.Key, func(w *wishes) { w.entries[o], w.wanted[o] = e, true })
}

// Drop records that an owner no longer wants a peer.
func (s *Set) Drop(o Owner, k Key) Action {
	if s.peers[k] == nil {
		return Action{}
	}
	return s.change(k, func(w *wishes) { w.entries[o], w.wanted[o] = Entry{}, false })
}

// Replace sets the complete list of an owner. It returns the actions for the peers in the list in its order, and then
// for removed peers by key.
func (s *Set) Replace(o Owner, list []Entry) []Action {
	var actions []Action
	add := func(a Action) {
		if a.Kind != Nothing {
			actions = append(actions, a)
		}
	}
	listed := make(map[Key]bool, len(list))
	for _, e := range list {
		listed[e.Key] = true
		add(s.Want(o, e))
	}
	for _, k := range s.Keys() {
		if !listed[k] && s.peers[k].wanted[o] {
			add(s.Drop(o, k))
		}
	}
	return actions
}

func (s *Set) change(k Key, apply func(*wishes)) Action {
	w := s.peers[k]
	if w == nil {
		w = new(wishes)
		s.peers[k] = w
	}
	before, had := w.first()
	old := w.entries[before]
	apply(w)
	after, has := w.first()
	if !has {
		delete(s.peers, k)
	}
	switch {
	case !had && !has:
		return Action{}
	case !had:
		return Action{Kind: Dial, Entry: w.entries[after], Owner: after}
	case !has:
		return Action{Kind: Stop, Entry: old, Owner: before}
	}
	return Action{Kind: Transition(old, w.entries[after]), Entry: w.entries[after], Owner: after, Handed: before != after}
}

// Transition returns the action that changes the settings of a link.
func Transition(from, to Entry) ActionKind {
	if from == to {
		return Nothing
	}
	if from.Cost = to.Cost; from == to {
		return Reprice
	}
	return Redial
}

// Keys returns the wanted peers in order.
func (s *Set) Keys() []Key { return slices.Sorted(maps.Keys(s.peers)) }

// Len returns the number of wanted peers.
func (s *Set) Len() int { return len(s.peers) }

// Owners returns the owners that want a peer, the deciding one first.
func (s *Set) Owners(k Key) (list []Owner) {
	if w := s.peers[k]; w != nil {
		for o := range owners {
			if w.wanted[o] {
				list = append(list, o)
			}
		}
	}
	return list
}
