package transport

import (
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/transport/internal/bbr"
)

// Congestion is what makes a sender slow down.
type Congestion uint8

const (
	// CongestionDelay slows down when queues grow, which shows in longer round trips, and not for
	// packets lost on a radio link (package bbr). Programs built with plain quic-go use
	// CongestionLoss instead; see [DelayBased].
	CongestionDelay Congestion = iota
	// CongestionLoss slows down for each lost packet (New Reno).
	CongestionLoss
)

// controllable is implemented by the connections of the quic-go that build/quic makes.
type controllable interface {
	SetCongestionControl(newController func(packet int, rtt time.Duration) any)
	CongestionControl() any
}

// DelayBased reports whether this program has CongestionDelay, that is, whether it was built with
// the copy of quic-go that build/quic makes.
func DelayBased() bool {
	_, ok := any((*quic.Conn)(nil)).(controllable)
	return ok
}

// control sets the congestion control of c.
func control(c *quic.Conn, with Congestion) {
	if c, ok := any(c).(controllable); ok && with == CongestionDelay {
		c.SetCongestionControl(func(packet int, rtt time.Duration) any { return bbr.New(0, packet, rtt) })
	}
}

// congestionState returns the estimated capacity of the path in bit/s, zero if unknown, and the controller's phase.
// For Reno the capacity is what its window allows, and there is no phase.
func congestionState(c *quic.Conn, window int, rtt time.Duration) (rate uint64, phase string) {
	if c, ok := any(c).(controllable); ok {
		if s, ok := c.CongestionControl().(*bbr.Sender); ok {
			return 8 * s.Estimate(), s.Phase().String()
		}
	}
	if rtt <= 0 {
		return 0, ""
	}
	return uint64(float64(window) * 8 / rtt.Seconds()), ""
}
