package quic

import (
	"time"

	"github.com/quic-go/quic-go/internal/ackhandler"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/qerr"
	"github.com/quic-go/quic-go/internal/wire"
)

// Smaller packets cost little if they turn out to be needless, so they take less evidence than closing does.
const (
	shrinkAfterRounds   = 3
	shrinkAfterTimeouts = 2 // if all packets are large, nothing is acknowledged

	closeAfterRounds  = 8
	closeAfterPackets = 16
	closeAfter        = time.Second
)

// smallProbe is the size of a packet that has room for the longest short header, a PING and the AEAD tag.
const smallProbe = 64

// avoidBlackHole reacts to a path that has begun to lose only large packets. It returns to the smallest packet size
// (RFC 8899 §4.3). If the path loses those too, QUIC must not use it (RFC 9000 §14), and the result is an error.
func (c *Conn) avoidBlackHole(now monotime.Time) (sent bool, err error) {
	h, ok := c.sentPacketHandler.(interface {
		LargeLosses() (*ackhandler.LargeLosses, uint32)
	})
	if !ok || !c.handshakeConfirmed || c.mtuDiscoverer == nil {
		return false, nil
	}
	run, timeouts := h.LargeLosses()
	switch {
	case run.Packets == 0:
	case run.Smallest > c.mtuDiscoverer.CurrentSize() && run.Rounds > 0: // they were sent before the size was lowered
		*run = ackhandler.LargeLosses{}
	case c.mtuDiscoverer.CurrentSize() > protocol.MinInitialPacketSize:
		if run.Rounds >= shrinkAfterRounds || timeouts >= shrinkAfterTimeouts {
			*run = ackhandler.LargeLosses{}
			c.restartMTUDiscovery(now)
		}
	case run.Rounds >= closeAfterRounds && run.Packets >= closeAfterPackets && now.Sub(run.Since) >= closeAfter:
		const reason = "the path drops packets of 1200 bytes"
		return false, &qerr.TransportError{ErrorCode: qerr.NoViablePathError, ErrorMessage: reason}
	case !run.Probed && (timeouts >= shrinkAfterTimeouts || timeouts > 0 && run.Rounds > 0):
		run.Probed, err = c.sendSmallProbe(now)
		return run.Probed, err
	}
	return false, nil
}

// sendSmallProbe sends a PING by itself, after the packets of a probe timeout. Those are as large as the ones that they
// repeat, so they cannot tell a black hole from a dead path.
func (c *Conn) sendSmallProbe(now monotime.Time) (sent bool, err error) {
	if mode := c.sentPacketHandler.SendMode(now); mode == ackhandler.SendPTOAppData || mode == ackhandler.SendNone {
		return false, nil
	}
	p, buf, err := c.packer.PackMTUProbePacket(ackhandler.Frame{Frame: &wire.PingFrame{}}, smallProbe, c.version)
	if err != nil {
		return false, err
	}
	ecn := c.sentPacketHandler.ECNMode(true)
	c.logShortHeaderPacket(p, ecn, buf.Len())
	c.registerPackedShortHeaderPacket(p, ecn, now)
	c.sendQueue.Send(buf, 0, ecn)
	c.scheduleSending()
	return true, nil
}

// restartMTUDiscovery does for the packet size what quic-go does when it moves to another path.
func (c *Conn) restartMTUDiscovery(now monotime.Time) {
	c.mtuDiscoverer.Reset(protocol.MinInitialPacketSize, c.maxMTU())
	c.maxPayloadSizeEstimate.Store(uint32(estimateMaxPayloadSize(protocol.MinInitialPacketSize)))
	c.sentPacketHandler.SetMaxDatagramSize(protocol.MinInitialPacketSize)
	if !c.config.DisablePathMTUDiscovery && c.conn.capabilities().DF {
		c.mtuDiscoverer.Start(now)
	}
}
