// Package fairqueue decides which stream of a connection sends next, if the streams belong to flows that must not
// starve each other. Flows get equal shares of the bytes, by deficit round robin as in RFC 8290. Within a flow the lowest
// urgency goes first, and streams of one urgency take turns. No operation depends on the number of streams.
//
// build/quic copies this package into our quic-go, so it must import nothing from this module.
package fairqueue

const (
	// urgencies is the number of levels in RFC 9218.
	urgencies = 8
	// quantum is how many bytes a flow may send in each round: about one packet.
	quantum = 1500
)

// Entry is a stream's position in a queue.
type Entry[S any] struct {
	node    node[S]
	flowID  uint64
	flow    *node[flow[S]] // nil while the stream is not queued
	urgency int8
}

// NewEntry returns the entry for a stream of a flow.
func NewEntry[S any](stream S, flowID uint64) *Entry[S] {
	return &Entry[S]{node: node[S]{value: stream}, flowID: flowID}
}

// Queued reports whether the stream is in a queue.
func (e *Entry[S]) Queued() bool { return e.flow != nil }

// flow holds the queued streams of one flow.
type flow[S any] struct {
	levels [urgencies]list[S]
	credit int // bytes that the flow may still send in this round
}

// front returns the stream that the flow sends next, or nil.
func (f *flow[S]) front() *node[S] {
	for i := range f.levels {
		if first := f.levels[i].first; first != nil {
			return first
		}
	}
	return nil
}

// Queue holds the streams that have data to send. The zero value is empty. It is not safe for concurrent use.
type Queue[S any] struct {
	flows  map[uint64]*node[flow[S]] // the flows that have queued streams
	round  list[flow[S]]             // those flows in the order of their turns
	unused list[flow[S]]             // empty flows, kept because a flow empties after almost every frame
}

// Push queues a stream at an urgency from 0 to 7. A stream that is already queued there keeps its position.
func (q *Queue[S]) Push(e *Entry[S], urgency int8) {
	switch {
	case e.flow == nil:
		e.flow = q.activate(e.flowID)
	case e.urgency == urgency:
		return
	default:
		e.level().remove(&e.node)
	}
	e.urgency = urgency
	e.level().pushBack(&e.node)
}

func (e *Entry[S]) level() *list[S] { return &e.flow.value.levels[e.urgency] }

// activate returns a flow, after adding it to the end of the round if it was empty.
func (q *Queue[S]) activate(id uint64) *node[flow[S]] {
	if f := q.flows[id]; f != nil {
		return f
	}
	f := q.unused.last
	if f == nil {
		f = new(node[flow[S]])
	} else {
		q.unused.remove(f)
	}
	if q.flows == nil {
		q.flows = make(map[uint64]*node[flow[S]])
	}
	f.value.credit = quantum
	q.flows[id] = f
	q.round.pushBack(f)
	return f
}

// Remove takes a stream out of the queue, if it is queued.
func (q *Queue[S]) Remove(e *Entry[S]) {
	f := e.flow
	if f == nil {
		return
	}
	e.level().remove(&e.node)
	e.flow = nil
	if f.value.front() == nil {
		delete(q.flows, e.flowID)
		q.round.remove(f)
		q.unused.pushBack(f)
	}
}

// Next returns the stream that sends next. It stays queued.
func (q *Queue[S]) Next() (stream S, ok bool) {
	for f := q.round.first; f != nil; f = q.round.first {
		if f.value.credit > 0 {
			return f.value.front().value, true
		}
		f.value.credit += quantum
		q.round.moveToBack(f)
	}
	return stream, false
}

// NextInFlow returns the stream that the flow of e sends next. e need not be queued.
func (q *Queue[S]) NextInFlow(e *Entry[S]) (stream S, ok bool) {
	f := q.flows[e.flowID]
	if f == nil {
		return stream, false
	}
	return f.value.front().value, true
}

// Sent ends the turn of a queued stream, and charges the bytes to its flow.
func (e *Entry[S]) Sent(bytes int) {
	e.flow.value.credit -= bytes
	e.level().moveToBack(&e.node)
}
