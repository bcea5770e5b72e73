package qmux

import "github.com/moqmesh/moqmesh/moq/transport/internal/fairqueue"

// urgencies is how many levels of SetPriority there are.
const urgencies = 8

// defaultUrgency is that of a stream nobody ranked (RFC 9218 has the same).
const defaultUrgency = 3

// schedule holds the streams that have something to send. The flows of SetFlow are sent at the default urgency, where all
// other streams of that urgency count as one more flow.
type schedule struct {
	flows  fairqueue.Queue[*sendStream] // the streams that are sent at the default urgency
	others fairqueue.Queue[*sendStream] // the streams that are sent at any urgency but the default
}

func (q *schedule) queueOf(s *sendStream) *fairqueue.Queue[*sendStream] {
	if s.level() == defaultUrgency {
		return &q.flows
	}
	return &q.others
}

// level returns the stream's urgency within the whole connection.
func (s *sendStream) level() int8 {
	if s.inFlow {
		return defaultUrgency
	}
	return s.urgency
}

// front returns the stream whose turn it is, nil if there is none.
func (q *schedule) front() *sendStream {
	other, ok := q.others.Next()
	if ok && other.urgency < defaultUrgency {
		return other
	}
	if s, ok := q.flows.Next(); ok {
		return s
	}
	return other
}

// wouldWait reports whether data of s would queue up behind a stream that is at least as urgent. Other flows do not
// count, since they cannot take the share of its own.
func (q *schedule) wouldWait(s *sendStream) bool {
	if first := q.front(); first != nil && first.level() < s.level() {
		return true
	}
	first, ok := q.queueOf(s).NextInFlow(&s.entry)
	return ok && first.urgency <= s.urgency
}

// add puts s at the end of its level unless it waits already.
func (q *schedule) add(s *sendStream) { q.queueOf(s).Push(&s.entry, s.urgency) }

// remove takes s out if it waits.
func (q *schedule) remove(s *sendStream) { q.queueOf(s).Remove(&s.entry) }

// rank moves s to another level.
func (q *schedule) rank(s *sendStream, urgency int8) {
	waiting := s.entry.Queued()
	q.remove(s)
	s.urgency = max(0, min(urgency, urgencies-1))
	if waiting {
		q.add(s)
	}
}

// SetFlow assigns the stream to a flow. Flows share the connection equally, and the stream's urgency counts only within
// its flow. Call it before the first write.
func (s *sendStream) SetFlow(id uint64) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.inFlow = true
	s.entry = *fairqueue.NewEntry(s, id)
}
