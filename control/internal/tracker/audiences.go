package tracker

import (
	"maps"
	"time"

	"github.com/moqmesh/moqmesh/control/live"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

const (
	// recountPeriod is how often viewers are counted anew, which visits every session.
	recountPeriod = 4 * time.Second
	// arrivalTime is how long a viewer without a session counts at the node to which it was sent.
	arrivalTime = 10 * time.Second
)

// audiences counts the viewers of each stream at each node, for steering by price: those who had a session at the last
// count, and those who are on their way.
type audiences struct {
	viewers  map[string]map[string]int // by stream and node
	arriving map[string]arrival        // by token id; at most live.MaxIDs
	counted  time.Time
}

// arrival is when a viewer was offered a node first.
type arrival struct {
	node string
	at   time.Time
}

// expect counts the viewer with a new token. If too many are on their way, it counts only once it has a session.
func (a *audiences) expect(now time.Time, id, node string) {
	if _, known := a.arriving[id]; known || len(a.arriving) >= live.MaxIDs {
		return
	}
	if a.arriving == nil {
		a.arriving = make(map[string]arrival)
	}
	a.arriving[id] = arrival{node, now}
	a.add(id, node)
}

// recount replaces the counts if they are old. Each viewer counts either by its sessions or as an arrival.
func (a *audiences) recount(now time.Time, sessions *live.Sessions) {
	if now.Sub(a.counted) < recountPeriod {
		return
	}
	a.viewers, a.counted = make(map[string]map[string]int, len(a.viewers)), now
	maps.DeleteFunc(a.arriving, func(_ string, sent arrival) bool { return now.Sub(sent.at) >= arrivalTime })
	sessions.Each(func(id string, nodes []string) {
		if _, isNew := a.arriving[id]; isNew && len(nodes) > 1 { // over WebSockets, a player times relays with its token
			return
		}
		delete(a.arriving, id)
		for _, node := range nodes {
			a.add(id, node)
		}
	})
	for id, sent := range a.arriving {
		a.add(id, sent.node)
	}
}

// add counts a viewer of a token's stream at a node, unless the token is not for watching it live.
func (a *audiences) add(id, node string) {
	stream := tokenid.Stream(id)
	if stream == "" || tokenid.IsPublisher(id) || tokenid.IsClip(id) || tokenid.IsEvents(id) {
		return
	}
	if a.viewers == nil {
		a.viewers = make(map[string]map[string]int)
	}
	if a.viewers[stream] == nil {
		a.viewers[stream] = make(map[string]int)
	}
	a.viewers[stream][node]++
}

// steersByPrice reports whether the fleet file has a latency budget.
func (t *Tracker) steersByPrice() bool {
	f := t.Fleet()
	return f != nil && f.LatencyBudget > 0
}

// countViewersLocked keeps the audiences up to date while they are needed.
func (t *Tracker) countViewersLocked(now time.Time) {
	if t.steersByPrice() {
		t.audiences.recount(now, t.live)
	} else {
		t.audiences = audiences{}
	}
}
