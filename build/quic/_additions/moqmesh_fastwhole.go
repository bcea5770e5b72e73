package quic

import (
	"slices"

	"github.com/quic-go/quic-go/internal/ackhandler"
	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/wire"
)

// TrySendStream queues a whole unidirectional stream that consists of head and body, which it copies. That is several times
// cheaper than a SendStream, and meant for streams that fit into a packet. It does nothing and returns false if the fast path
// is off or credit is lacking. OpenUniStream and its writes then tell the peer that we are blocked.
//
// Such a stream is never reset, so STOP_SENDING is ignored. That deviates from RFC 9000 §3.5 if the stream is still queued or
// has to be repeated. Its one frame tells the peer the final size, as RESET_STREAM would.
func (c *Conn) TrySendStream(head, body []byte, urgency int8) (queued bool) {
	size := protocol.ByteCount(len(head) + len(body))
	if !c.fast.on.Load() || fastpath.Force() || size > min(protocol.MaxPacketBufferSize, c.peerParams.Load().InitialMaxStreamDataUni) {
		return false
	}
	id, ok := c.streamsMap.reserveUniStream(size, c.connFlowController)
	if !ok {
		return false
	}
	frame := wire.NewBareFrame(wire.StreamFrame{StreamID: id, Data: slices.Concat(head, body), Fin: true, DataLenPresent: true})
	stream := &wholeStream{conn: c, unsent: frame, urgency: max(0, min(urgency, 7))}
	if !c.queueForFlush(id, stream) {
		c.framer.AddActiveStream(id, stream)
		c.scheduleSending()
	}
	return true
}

// reserveUniStream takes the next stream id and the connection's credit for size bytes, or neither. The map never knows the
// stream, so it treats the peer's frames for it like those for a stream that has ended.
func (m *streamsMap) reserveUniStream(size protocol.ByteCount, credit *connectionFlowController) (id protocol.StreamID, ok bool) {
	m.mutex.Lock()
	streams, rejected := m.outgoingUniStreams, m.reset
	m.mutex.Unlock()

	streams.mutex.Lock()
	defer streams.mutex.Unlock()
	id = streams.nextStream
	if rejected || streams.closeErr != nil || len(streams.openQueue) > 0 || id > streams.maxStream || !credit.TryAddBytesSent(size) {
		return 0, false
	}
	streams.nextStream += 4
	return id, true
}

// wholeStream is such a stream for the framer and for loss recovery, which use it only during a turn.
type wholeStream struct {
	conn    *Conn
	unsent  *wire.StreamFrame
	lost    []*wire.StreamFrame
	urgency int8
}

func (s *wholeStream) priority() (urgency int8, incremental bool, generation uint32) {
	return s.urgency, true, 0
}

func (s *wholeStream) popStreamFrame(room protocol.ByteCount, v protocol.Version) (ackhandler.StreamFrame, ackhandler.Frame, sendState) {
	front, split := s.unsent.MaybeSplitOffFrame(room, v)
	if split {
		return ackhandler.StreamFrame{Frame: front, Handler: s}, ackhandler.Frame{}, sendStateReady
	}
	front, s.unsent = s.unsent, nil
	return ackhandler.StreamFrame{Frame: front, Handler: s}, ackhandler.Frame{}, sendStateIdle
}

func (s *wholeStream) popRetransmissionFrame(room protocol.ByteCount, v protocol.Version) (_ ackhandler.StreamFrame, more bool) {
	front, split := s.lost[0].MaybeSplitOffFrame(room, v)
	if !split {
		front, s.lost = s.lost[0], s.lost[1:]
	}
	return ackhandler.StreamFrame{Frame: front, Handler: s}, len(s.lost) > 0
}

func (s *wholeStream) OnAcked(f wire.Frame) { f.(*wire.StreamFrame).PutBack() }

func (s *wholeStream) OnLost(f wire.Frame) {
	frame := f.(*wire.StreamFrame)
	frame.DataLenPresent = true
	s.lost = append(s.lost, frame)
	s.conn.framer.AddStreamWithRetransmission(frame.StreamID, s)
	s.conn.scheduleSending()
}
