package ackhandler

import (
	"sync/atomic"

	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/wire"
)

// ackedSoFar is one past the highest 1-RTT packet number that the peer has acknowledged.
type ackedSoFar = atomic.Uint64

func (h *sentPacketHandler) noteAck(ack *wire.AckFrame, level protocol.EncryptionLevel) {
	if next := uint64(ack.LargestAcked()) + 1; level == protocol.Encryption1RTT && next > h.acked.Load() {
		h.acked.Store(next)
	}
}

// Acked may be called from any goroutine.
func (h *sentPacketHandler) Acked() uint64 { return h.acked.Load() }
