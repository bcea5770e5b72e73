package quic

import (
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/wire"
)

// TryWriteShared queues data that nobody changes any more: it is copied only into packets.
// ErrWouldBlock also says that something else has to be sent first. sent is called once the last
// byte is in a packet, or the peer has stopped the stream; it must not call methods of the stream.
func (s *SendStream) TryWriteShared(p []byte, sent func()) error {
	if !s.writeMutex.TryLock() {
		return ErrWouldBlock
	}
	defer s.writeMutex.Unlock()
	if !s.queueShared(p, sent) {
		return ErrWouldBlock
	}
	s.sender.onHasStreamData(s.streamID, s)
	return nil
}

func (s *SendStream) queueShared(p []byte, sent func()) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.resetErr != nil || s.shutdownErr != nil || s.finishedWriting || s.nextFrame != nil || len(p) == 0 {
		return false
	}
	if !s.flowController.TryAddBytesSent(protocol.ByteCount(len(p))) {
		return false
	}
	s.nextFrame = wire.NewBareFrame(wire.StreamFrame{StreamID: s.streamID, Offset: s.writeOffset, DataLenPresent: true, Data: p[:len(p):len(p)]})
	s.nextFrameReserved, s.shared = true, sent
	return true
}

// popShared returns the next frame of at most size bytes of shared data; ok is false if there are none.
func (s *SendStream) popShared(size protocol.ByteCount) (f *wire.StreamFrame, more, ok bool) {
	next := s.nextFrame
	if next == nil || s.shared == nil {
		return nil, false, false
	}
	if size < next.DataLen() {
		f = wire.NewBareFrame(wire.StreamFrame{StreamID: s.streamID, Offset: next.Offset, DataLenPresent: true, Data: next.Data[:size:size]})
		next.Data, next.Offset = next.Data[size:], next.Offset+size
		return f, true, true
	}
	s.nextFrame, s.nextFrameReserved = nil, false
	s.endShared()
	s.signalWrite()
	return next, s.dataForWriting != nil, true
}

func (s *SendStream) endShared() {
	if s.shared != nil {
		s.shared()
		s.shared = nil
	}
}
