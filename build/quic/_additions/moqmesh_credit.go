package quic

import "github.com/quic-go/quic-go/internal/protocol"

// creditSteps is into how many parts the limit on open streams is divided. Credit is returned a part at a time, so a
// peer may be blocked that much below the limit.
const creditSteps = 256

// batchStreamCredit wraps the function that sends MAX_STREAMS, whose calls do not overlap. quic-go sends one for every
// unidirectional stream that ends, which for small groups doubles the packets in both directions. RFC 9000 §4.6 leaves
// the timing to the receiver.
func batchStreamCredit(limit uint64, send func(protocol.StreamType, protocol.StreamNum)) func(protocol.StreamType, protocol.StreamNum) {
	sent, step := protocol.StreamNum(limit), protocol.StreamNum(limit/creditSteps)
	return func(kind protocol.StreamType, next protocol.StreamNum) {
		last := sent+step > protocol.MaxStreamCount // no whole part is left
		if kind == protocol.StreamTypeBidi || next-sent >= step || last {
			sent = next
			send(kind, next)
		}
	}
}
