package congestion

import (
	"time"

	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/utils"
)

// Controller is a congestion controller from outside this module. Sizes are in bytes, times
// since it was made: the library's own clock is negative in a testing/synctest bubble.
type Controller interface {
	// Sent hears of a packet that counts as in flight.
	Sent(now time.Duration, number int64, size int)
	// Acked hears of such a packet that has arrived. inFlight is what was under way before the
	// acknowledgement, which shows the round trip rtt.
	Acked(now time.Duration, number int64, size, inFlight int, rtt time.Duration)
	// Lost hears of one that is taken for lost.
	Lost(number int64)
	// Marked hears of packets that arrived with the mark for congestion.
	Marked(packets int)
	// CanSend says whether the window has room for more than inFlight.
	CanSend(inFlight int) bool
	// Paced says whether it is time for the next packet.
	Paced(now time.Duration) bool
	// Next is when the next packet may leave; zero = now.
	Next() time.Duration
	// Window is how much may be in flight.
	Window() int
	// SetPacketSize says how large full packets are from now on.
	SetPacketSize(size int)
}

type external struct {
	Controller
	rtt  *utils.RTTStats
	made monotime.Time
}

// NewExternal makes c a SendAlgorithm.
func NewExternal(c Controller, rtt *utils.RTTStats, now monotime.Time) SendAlgorithm {
	return &external{c, rtt, now}
}

// PacketSize is the size of full packets that s counts with.
func PacketSize(s SendAlgorithm) int {
	if r, ok := s.(*renoSender); ok {
		return int(r.maxDatagramSize)
	}
	return protocol.InitialPacketSize
}

func (e *external) OnPacketSent(now monotime.Time, n protocol.PacketNumber, size protocol.ByteCount, counts bool) {
	if counts {
		e.Sent(now.Sub(e.made), int64(n), int(size))
	}
}

func (e *external) OnPacketAcked(n protocol.PacketNumber, size, inFlight protocol.ByteCount, now monotime.Time) {
	e.Acked(now.Sub(e.made), int64(n), int(size), int(inFlight), e.rtt.LatestRTT())
}

func (e *external) OnCongestionEvent(n protocol.PacketNumber) { e.Lost(int64(n)) }

func (e *external) OnECNCongestionEvent(_ protocol.PacketNumber, marked int64, _ monotime.Time) {
	e.Marked(int(marked))
}

func (e *external) TimeUntilSend() monotime.Time {
	if next := e.Next(); next != 0 {
		return e.made.Add(next)
	}
	return 0
}

func (e *external) CanSend(inFlight protocol.ByteCount) bool {
	return e.Controller.CanSend(int(inFlight))
}
func (e *external) HasPacingBudget(now monotime.Time) bool     { return e.Paced(now.Sub(e.made)) }
func (e *external) GetCongestionWindow() protocol.ByteCount    { return protocol.ByteCount(e.Window()) }
func (e *external) SetMaxDatagramSize(size protocol.ByteCount) { e.SetPacketSize(int(size)) }
func (e *external) MaybeExitSlowStart()                        {}
func (e *external) OnSpuriousLoss(protocol.PacketNumber)       {}
