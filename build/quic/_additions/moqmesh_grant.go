package quic

import "github.com/quic-go/quic-go/internal/protocol"

// GrantStreams lets the peer have n streams of each kind open, if the Config allows it fewer. Call it after the handshake.
func (c *Conn) GrantStreams(n uint64) {
	m := c.streamsMap
	m.mutex.Lock()
	bidi, uni := m.incomingBidiStreams, m.incomingUniStreams
	m.mutex.Unlock()
	bidi.raiseLimit(n)
	uni.raiseLimit(n)
}

// raiseLimit calculates the credit as maybeDeleteStream does, which keeps it at the new limit from then on.
func (m *incomingStreamsMap[T]) raiseLimit(n uint64) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if n <= m.maxNumStreams || n > uint64(protocol.MaxStreamCount) || m.closeErr != nil {
		return
	}
	last := m.nextStreamToOpen + 4*protocol.StreamID(n-uint64(len(m.streams))-1)
	if last > protocol.MaxStreamID {
		return
	}
	m.maxNumStreams, m.maxStream = n, last
	m.queueMaxStreams(m.streamType, last.StreamNum())
}

// UniStreamCredit returns how many more unidirectional streams the peer allows now.
func (c *Conn) UniStreamCredit() uint64 {
	c.streamsMap.mutex.Lock()
	m := c.streamsMap.outgoingUniStreams
	c.streamsMap.mutex.Unlock()
	m.mutex.RLock()
	defer m.mutex.RUnlock()
	if m.nextStream > m.maxStream {
		return 0
	}
	return uint64(m.maxStream-m.nextStream)/4 + 1
}
