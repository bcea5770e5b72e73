package quic

import (
	"github.com/quic-go/quic-go/internal/ackhandler"
	"github.com/quic-go/quic-go/internal/fairqueue"
	"github.com/quic-go/quic-go/internal/protocol"
)

type flowEntry = fairqueue.Entry[*SendStream]

// SetFlow assigns the stream to a flow. Flows share the connection equally at the default urgency, and the stream's own
// urgency counts only within its flow. Call it once, before the first write.
func (s *SendStream) SetFlow(id uint64) { s.flow = fairqueue.NewEntry(s, id) }

// flowScheduler schedules the streams that belong to flows. The framer's mutex guards it.
//
// The framer takes at most one frame from each of its streams for a packet. The scheduler therefore gives it a placeholder
// for each stream that has data. Whichever placeholder the framer asks, it gets a frame of the stream that is next here.
type flowScheduler struct {
	framer       *framer
	queue        fairqueue.Queue[*SendStream]
	queued       map[protocol.StreamID]*SendStream
	placeholders int               // how many placeholders the framer holds
	lastID       protocol.StreamID // the id of the newest placeholder; negative, unlike those of streams
}

// queueInFlow queues a stream if it belongs to a flow, and reports whether it does. The caller holds the mutex.
func (f *framer) queueInFlow(stream streamFrameGetter, urgency int8) bool {
	s, ok := stream.(*SendStream)
	if !ok || s.flow == nil {
		return false
	}
	if f.flows == nil {
		f.flows = &flowScheduler{framer: f, queued: make(map[protocol.StreamID]*SendStream)}
	}
	q := f.flows
	q.queued[s.streamID] = s
	q.queue.Push(s.flow, urgency)
	if q.placeholders < len(q.queued) {
		q.placeholders++
		q.lastID--
		f.queueStream(q.lastID, q, defaultUrgency, true, 0)
	}
	return true
}

// updateFlow calls update if a stream is queued in a flow.
func (f *framer) updateFlow(id protocol.StreamID, update func(*flowScheduler, *SendStream)) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.flows == nil {
		return
	}
	if s := f.flows.queued[id]; s != nil {
		update(f.flows, s)
	}
}

// clearFlows forgets all queued streams.
func (f *framer) clearFlows() {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.flows = nil
}

func (q *flowScheduler) applyPriority(s *SendStream) {
	urgency, _, _ := s.priority()
	q.queue.Push(s.flow, urgency)
}

func (q *flowScheduler) remove(s *SendStream) {
	delete(q.queued, s.streamID)
	q.queue.Remove(s.flow)
}

func (*flowScheduler) priority() (urgency int8, incremental bool, generation uint32) {
	return defaultUrgency, true, 0
}

// popRetransmissionFrame has no frames: streams queue their retransmissions with the framer themselves.
func (*flowScheduler) popRetransmissionFrame(protocol.ByteCount, protocol.Version) (ackhandler.StreamFrame, bool) {
	return ackhandler.StreamFrame{}, false
}

// popStreamFrame returns a frame of the next stream, and the state of the placeholder.
func (q *flowScheduler) popStreamFrame(size protocol.ByteCount, v protocol.Version) (ackhandler.StreamFrame, ackhandler.Frame, sendState) {
	frame, blocked := q.popNext(size, v)
	if q.placeholders > len(q.queued) {
		q.placeholders--
		return frame, blocked, sendStateIdle
	}
	return frame, blocked, sendStateReady
}

func (q *flowScheduler) popNext(size protocol.ByteCount, v protocol.Version) (ackhandler.StreamFrame, ackhandler.Frame) {
	s, ok := q.queue.Next()
	if !ok {
		return ackhandler.StreamFrame{}, ackhandler.Frame{}
	}
	frame, blocked, state := s.popStreamFrame(size, v)
	if frame.Frame != nil {
		s.flow.Sent(int(frame.Frame.Length(v)))
	}
	if state != sendStateReady {
		q.remove(s)
	}
	if state == sendStateConnBlocked {
		q.framer.connBlockedStreams[s.streamID] = s
	}
	return frame, blocked
}
