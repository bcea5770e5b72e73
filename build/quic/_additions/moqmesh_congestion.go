package quic

import "time"

// SetCongestionControl has each path of c controlled by what newController returns for it, if
// that has the methods of congestion.Controller. Times count from that call; packet is the
// size of full packets in bytes, and rtt what is known of the round trip. Without it, and until
// it takes effect, the configuration decides.
func (c *Conn) SetCongestionControl(newController func(packet int, rtt time.Duration) any) {
	if h, ok := c.sentPacketHandler.(interface {
		SetCongestionControl(func(packet int, rtt time.Duration) any)
	}); ok {
		h.SetCongestionControl(newController)
	}
}

// CongestionControl returns the controller of c's current path, nil if it has none of these.
func (c *Conn) CongestionControl() any {
	if h, ok := c.sentPacketHandler.(interface{ CongestionControl() any }); ok {
		return h.CongestionControl()
	}
	return nil
}
