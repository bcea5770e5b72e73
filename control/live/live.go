// Package live tracks which tokens have a session on which relay, as reported by the relays' agents, and which sessions
// the agents have to close.
//
// The package does no IO, reads no clock and starts no goroutine.
package live

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// MaxIDs limits the token ids kept for each node; others are ignored.
const MaxIDs = 200_000

// Sessions maps tokens to nodes. Create it with New. It is not safe for concurrent use.
type Sessions struct {
	nodes   map[string]*node
	places  map[string][]string  // token id -> the nodes where it has a session
	ended   map[string]time.Time // token id -> end of its last session
	closed  map[string]struct{}  // ids of tokens that must have no session
	arrived map[string]struct{}  // ids of viewers' tokens that have a session and have yet to be returned by Arrived
	due     map[string]expected  // by token id
	awaited map[string]int       // scope -> how many of due are the account's
}

// expected is a token whose first session has yet to come.
type expected struct {
	scope string
	since time.Time
}

type node struct {
	name     string
	instance string // of the agent process
	ack      uint64 // the newest heartbeat included in ids; 0 = none
	ids      map[string]struct{}
	closing  map[string]struct{} // to be closed there, not acknowledged yet
	evicted  map[string]struct{} // to be closed there once, although their tokens stay valid
	surplus  map[string]struct{} // seats for one viewer that another node has listed later; closed as long as both list them
}

// New returns Sessions without any.
func New() *Sessions {
	return &Sessions{
		nodes: make(map[string]*node), places: make(map[string][]string),
		ended: make(map[string]time.Time), closed: make(map[string]struct{}), due: make(map[string]expected), awaited: make(map[string]int),
		arrived: make(map[string]struct{}),
	}
}

// Beat processes a heartbeat and returns what goes into the reply: the heartbeat whose list is known, whether the next
// one must contain the complete list, and the token ids to close.
func (s *Sessions) Beat(now time.Time, b heartbeat.Beat) (ack uint64, resync bool, closing []string) {
	n := s.nodes[b.Node]
	if n == nil {
		n = &node{name: b.Node, ids: make(map[string]struct{}), closing: maps.Clone(s.closed), surplus: make(map[string]struct{}), evicted: make(map[string]struct{})}
		s.nodes[b.Node] = n
	}
	if b.Instance != n.instance {
		n.instance, n.ack = b.Instance, 0
	}
	for _, id := range b.Closed {
		delete(n.closing, id)
		if _, evicted := n.evicted[id]; evicted { // it may be back before the next list
			delete(n.evicted, id)
			s.arrived[id] = struct{}{}
		}
	}
	if b.Live != nil && b.Seq > n.ack {
		resync = !s.update(now, n, b)
	}
	if resync && n.ack == 0 { // the complete list comes next and says which are there
		return 0, true, nil
	}
	return n.ack, resync, n.due()
}

// update applies the changes in b and reports whether that was possible.
func (s *Sessions) update(now time.Time, n *node, b heartbeat.Beat) bool {
	switch b.Live.Base {
	case 0:
		whole := make(map[string]struct{}, len(b.Live.Added))
		for _, id := range b.Live.Added {
			whole[id] = struct{}{}
		}
		for id := range n.ids {
			if _, stays := whole[id]; !stays {
				s.remove(now, n, id)
			}
		}
		// Earlier orders to close are done, or the sessions are in this list.
		clear(n.closing)
		for id := range n.ids {
			s.again(n, id)
		}
	case n.ack:
		for _, id := range b.Live.Removed {
			s.remove(now, n, id)
		}
	default:
		return false
	}
	for _, id := range b.Live.Added {
		s.add(n, id)
	}
	n.ack = b.Seq
	return true
}

func (s *Sessions) add(n *node, id string) {
	if _, there := n.ids[id]; there || len(n.ids) >= MaxIDs {
		return
	}
	n.ids[id] = struct{}{}
	if earlier := s.places[id]; len(earlier) > 0 && tokenid.IsSeat(id) {
		s.nodes[earlier[len(earlier)-1]].surplus[id] = struct{}{}
	}
	s.places[id] = append(s.places[id], n.name)
	if !tokenid.IsSeat(id) && !tokenid.IsPublisher(id) {
		s.arrived[id] = struct{}{}
	}
	delete(s.ended, id)
	s.stopAwaiting(id)
	s.again(n, id)
}

// again orders a closed token to be closed that has a session anyway.
func (s *Sessions) again(n *node, id string) {
	if _, closed := s.closed[id]; closed {
		n.closing[id] = struct{}{}
	}
}

func (s *Sessions) remove(now time.Time, n *node, id string) {
	if _, there := n.ids[id]; !there {
		return
	}
	delete(n.ids, id)
	delete(n.evicted, id)
	delete(n.closing, id)
	s.places[id] = slices.DeleteFunc(s.places[id], func(name string) bool { return name == n.name })
	delete(n.surplus, id)
	if rest := s.places[id]; len(rest) > 0 {
		delete(s.nodes[rest[len(rest)-1]].surplus, id)
		return
	}
	delete(s.places, id)
	delete(s.arrived, id)
	if !tokenid.IsSeat(id) {
		s.ended[id] = now
	}
}

// due returns the ids to close, in order, as many as fit into a reply.
func (n *node) due() []string {
	all := slices.Concat(slices.Sorted(maps.Keys(n.closing)), slices.Sorted(maps.Keys(n.surplus)), slices.Sorted(maps.Keys(n.evicted)))
	return all[:min(len(all), heartbeat.MaxIDs)]
}

// Close replaces the set of tokens that must have no session. Agents are told to close new ones, and any that have a
// session later.
func (s *Sessions) Close(ids []string) {
	closed := make(map[string]struct{}, len(ids))
	var fresh []string
	for _, id := range ids {
		closed[id] = struct{}{}
		if _, known := s.closed[id]; !known {
			fresh = append(fresh, id)
		}
	}
	s.closed = closed
	for _, n := range s.nodes {
		for _, id := range fresh {
			if _, here := n.ids[id]; here || n.ack == 0 { // an agent that reports no sessions is told about all tokens
				n.closing[id] = struct{}{}
			}
		}
		maps.DeleteFunc(n.closing, func(id string, _ struct{}) bool { _, still := closed[id]; return !still })
	}
}

// Arrived returns the tokens of viewers that have begun a session since the last call, and still have it.
func (s *Sessions) Arrived() []string {
	ids := slices.Sorted(maps.Keys(s.arrived))
	clear(s.arrived)
	return ids
}

// ArriveAgain makes Arrived return those of some tokens again that have a session.
func (s *Sessions) ArriveAgain(ids []string) {
	for _, id := range ids {
		if s.Live(id) {
			s.arrived[id] = struct{}{}
		}
	}
}

// Evict has the present sessions of a token closed. It may begin others.
func (s *Sessions) Evict(id string) {
	for _, name := range s.places[id] {
		s.nodes[name].evicted[id] = struct{}{}
	}
}

// Live reports whether a token has a session anywhere.
func (s *Sessions) Live(id string) bool { return len(s.places[id]) > 0 }

// Places returns the nodes on which a token has a session, in order.
func (s *Sessions) Places(id string) []string { return slices.Sorted(slices.Values(s.places[id])) }

// Each calls do with each token that has sessions, and the nodes where they are, in no order. It must not keep the list.
func (s *Sessions) Each(do func(id string, nodes []string)) {
	for id, nodes := range s.places {
		do(id, nodes)
	}
}

// Recent yields the tokens that have a session, and those that Ended has yet to return, in no order.
func (s *Sessions) Recent() iter.Seq[string] {
	return func(yield func(string) bool) {
		for id := range s.places {
			if !yield(id) {
				return
			}
		}
		maps.Keys(s.ended)(yield)
	}
}

// Ended returns and drops the tokens whose last session ended at or before a time.
func (s *Sessions) Ended(by time.Time) (ids []string) { return takeUntil(s.ended, by) }

// Recheck makes Ended return a token again, unless it has a session by then.
func (s *Sessions) Recheck(id string, ended time.Time) {
	if !s.Live(id) {
		s.ended[id] = ended
	}
}

// Await expects a session for a new token of no account in particular. At most MaxIDs are expected at a time.
func (s *Sessions) Await(id string, now time.Time) { s.AwaitOf("", id, now) }

// AwaitOf is Await for a token of an account, and returns false if there is no room for it. An account has no more places
// than are still free, so it can take half of what the others have left.
func (s *Sessions) AwaitOf(scope, id string, now time.Time) bool {
	if s.stopAwaiting(id); s.Live(id) {
		return true
	}
	if free := MaxIDs - len(s.due); free == 0 || scope != "" && s.awaited[scope] >= free {
		return false
	}
	s.due[id] = expected{scope, now}
	s.awaited[scope]++
	return true
}

func (s *Sessions) stopAwaiting(id string) {
	e, ok := s.due[id]
	if !ok {
		return
	}
	delete(s.due, id)
	if s.awaited[e.scope]--; s.awaited[e.scope] == 0 {
		delete(s.awaited, e.scope)
	}
}

// Missing returns and drops the tokens whose first session has been expected since a time or longer. The result is only
// useful while all agents report.
func (s *Sessions) Missing(since time.Time) (ids []string) {
	for id, e := range s.due {
		if !e.since.After(since) {
			ids = append(ids, id)
			s.stopAwaiting(id)
		}
	}
	slices.Sort(ids)
	return ids
}

// takeUntil removes the ids whose time is at or before last, and returns them in order.
func takeUntil(times map[string]time.Time, last time.Time) (ids []string) {
	for id, at := range times {
		if !at.After(last) {
			ids = append(ids, id)
			delete(times, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Lists reports whether a node's agent has reported its sessions.
func (s *Sessions) Lists(name string) bool {
	n := s.nodes[name]
	return n != nil && n.ack > 0
}

// Forget drops the nodes for which keep returns false.
func (s *Sessions) Forget(now time.Time, keep func(node string) bool) {
	for name, n := range s.nodes {
		if keep(name) {
			continue
		}
		for id := range n.ids {
			s.remove(now, n, id)
		}
		delete(s.nodes, name)
	}
}
