package quality

import (
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// source is who has measured a series. Each has room of its own in memory.
type source int

const (
	fromStream  source = iota // the fleet, about a stream
	fromSession               // the fleet, about a viewer
	fromPlayer
	fromStranger // a player that anybody can pose as
	sources
)

func sourceOf(s evidence.Series) source {
	switch {
	case s.Observer == evidence.Session:
		return fromSession
	case s.Observer != evidence.Player:
		return fromStream
	case tokenid.Anonymous(s.Subject):
		return fromStranger
	}
	return fromPlayer
}

// lane is one of the queues in which rows wait. All lanes get the same share of the writes.
type lane int

const (
	streamLane   lane = iota
	troubledLane      // viewers whose new samples show trouble
	routineLane       // all other viewers
	strangerLane      // viewers with nothing new but what anybody can have sent
	lanes
)

// maxWaiting is how many series and samples of one source can wait for the store, at about 250 bytes each. One account gets half
// of it, which is 100,000 viewers.
const maxWaiting = 400_000

// rowKey names a row of the store: that of a viewer if it has a subject, and otherwise that of a node and an hour.
type rowKey struct {
	scope, stream string
	subject       string
	node          string
	hourMs        int64
}

// update is what waits to be added to a row.
type update struct {
	rowKey
	series [sources][]evidence.Series
	lane   lane
	taken  bool
}

// backlog holds the updates that wait for the store. Good samples merge while they wait, so the slower the store is, the fewer
// writes they take. It is safe for concurrent use.
type backlog struct {
	added chan struct{} // has a value once something was added

	mu      sync.Mutex
	updates map[rowKey]*update
	queues  [lanes]fairQueue
	room    [sources]room
}

func newBacklog(limit int) *backlog {
	b := &backlog{added: make(chan struct{}, 1), updates: make(map[rowKey]*update)}
	for i := range b.room {
		b.room[i] = room{free: limit, used: make(map[string]int)}
	}
	return b
}

// add queues a part of a series. dropped counts the series that made room for it in its row.
func (b *backlog) add(key rowKey, part evidence.Series) (kept bool, dropped int) {
	from := sourceOf(part)
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.room[from].admits(key.scope, 1+len(part.Samples)) {
		return false, 0
	}
	u, wanted := b.updates[key], laneOf(part)
	if u == nil {
		u = &update{rowKey: key, lane: lanes}
		b.updates[key] = u
	}
	if wanted < u.lane {
		u.lane = wanted
		b.queues[wanted].push(u)
	}
	before := weightOf(u.series[from])
	u.series[from], dropped = join(u.series[from], part)
	b.room[from].use(key.scope, weightOf(u.series[from])-before)
	select {
	case b.added <- struct{}{}:
	default:
	}
	return true, dropped
}

func (b *backlog) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.updates) == 0
}

func laneOf(part evidence.Series) lane {
	switch {
	case !part.Observer.OfViewer():
		return streamLane
	case sourceOf(part) == fromStranger:
		return strangerLane
	case slices.ContainsFunc(part.Samples, evidence.Sample.Troubled):
		return troubledLane
	}
	return routineLane
}

func weightOf(all []evidence.Series) (weight int) {
	for _, s := range all {
		weight += 1 + len(s.Samples)
		if s.Encoder != nil {
			weight += 1 + len(s.Encoder.Warnings)
		}
	}
	return weight
}

// take removes the next updates of a lane: at most limit of them, and fewer once they have the given weight.
func (b *backlog) take(from lane, limit, weight int) (batch []*update) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(batch) < limit && weight > 0 {
		u := b.queues[from].pop()
		if u == nil {
			break
		}
		if u.taken || u.lane != from { // it has moved to a faster lane
			continue
		}
		u.taken = true
		delete(b.updates, u.rowKey)
		for i, series := range u.series {
			b.room[i].use(u.scope, -weightOf(series))
			weight -= weightOf(series)
		}
		batch = append(batch, &update{rowKey: u.rowKey, series: u.series})
		u.series = [sources][]evidence.Series{} // a slower lane may still point to it
	}
	return batch
}

// room shares memory among accounts. Each may use as much as is left free, so that there is always some for the next one.
type room struct {
	free int
	used map[string]int // by scope
}

func (r *room) admits(scope string, weight int) bool { return r.used[scope]+weight <= r.free-weight }

func (r *room) use(scope string, weight int) {
	r.free -= weight
	r.used[scope] += weight
	if r.used[scope] == 0 {
		delete(r.used, scope)
	}
}

// fairQueue gives accounts turns, so that the crowd of one does not hold up the others.
type fairQueue struct {
	turns   []string // scopes
	waiting map[string][]*update
}

func (q *fairQueue) push(u *update) {
	if q.waiting == nil {
		q.waiting = make(map[string][]*update)
	}
	if len(q.waiting[u.scope]) == 0 {
		q.turns = append(q.turns, u.scope)
	}
	q.waiting[u.scope] = append(q.waiting[u.scope], u)
}

// pop returns nil if the queue is empty.
func (q *fairQueue) pop() *update {
	if len(q.turns) == 0 {
		return nil
	}
	scope := q.turns[0]
	q.turns = q.turns[1:]
	own := q.waiting[scope]
	if len(own) == 1 {
		delete(q.waiting, scope)
	} else {
		q.waiting[scope], q.turns = own[1:], append(q.turns, scope)
	}
	return own[0]
}
