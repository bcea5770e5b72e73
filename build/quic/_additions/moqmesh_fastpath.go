package quic

import (
	"sync"
	"sync/atomic"

	"github.com/quic-go/quic-go/internal/ackhandler"
	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/handshake"
	"github.com/quic-go/quic-go/internal/monotime"
)

// fastPath is a short way through a connection for what a relay does nearly all the time: it sends stream data, and hears
// that they have arrived. It saves two things.
//
//   - Waking. The connection's loop owns its state, and holds the turn to show that. While the loop waits, the goroutine that
//     has written data or read a packet takes the turn and does the work itself.
//   - Bookkeeping. Packets with only stream data are noted in a flat list, the flight, and plain acknowledgements are applied
//     to that. At anything else the flight is handed over to quic-go's history, and quic-go recovers the packets as its own.
//
// It has no rules of its own. Keys and their limits, packet numbers, duplicate detection, the parsing of frames, flow control,
// the order of streams and the decision whether a packet may leave (SendMode) are the same code on both paths.
//
// # States
//
//	off      until the handshake is confirmed; for good if nobody has asked for it, or with qlog. The turn is not used.
//	waiting  the loop is in awaitTurn. Anybody may take the turn.
//	running  the loop has the turn, and uses the flight as others do.
//	ended    the loop has returned. It keeps the turn, so nobody gets it again.
//
// # Invariants
//
//  1. Only the holder of the turn touches what quic-go reserves for its loop.
//  2. Only the loop waits for the turn. Others try it, and otherwise leave their work to the loop, as they do without a fast
//     path. So a goroutine that serves many connections waits for none, and a reader gives each only a share of its time.
//  3. Whoever gives up the turn has set the connection's timer, has woken the loop, or is the reader and will answer.
//  4. Only the loop handles the loss and idle timeouts, other paths and the end of the connection.
//  5. Each packet of the flight is newer than all packets of the history, and counts as outstanding and in flight. quic-go
//     never adds to its history, or looks for lost packets, before the packets concerned are handed over.
//  6. The framer knows every stream that has data, except for one that is held for a Flush or sent by its step. A step bypasses
//     the framer only if the connection is quiet. Whoever has given the framer data since then has woken the loop.
//
// # Lock order
//
// The turn comes first, then the mutex of the hold. All of quic-go's locks come after both.
type fastPath struct {
	asked atomic.Bool // the program wants the fast path
	on    atomic.Bool // the state is no longer off; the fields from recovery on are set before
	turn  sync.Mutex

	listed atomic.Bool // the reader will answer
	hold   hold

	// Guarded by the turn:
	recovery *ackhandler.FastRecovery
	packer   *packetPacker
	sealer   handshake.ShortHeaderSealer
	quiet    bool    // nothing was left to send when last checked, and only plain acknowledgements have arrived since
	bypass   bool    // a step of a quiet connection is sending, without asking the framer
	written  written // what that step has to send
	share    fastpath.Share
	frames   [4]ackhandler.StreamFrame // room for the frames of a usual packet
}

// UseFastPath lets c use the fast path as soon as its handshake is confirmed.
func (c *Conn) UseFastPath() {
	c.fast.asked.Store(true)
	c.scheduleSending()
}

// FastPathTotals yields what the fast paths of this process have done, and how often they were left for each reason. It does
// not use its receiver, which may be nil. Up to 64 events of each live connection are not counted yet.
func (*Conn) FastPathTotals(yield func(name string, isExit bool, count uint64)) {
	fastpath.Totals(yield)
}

// startFastPath reports whether the fast path is on, after turning it on if the time has come. The loop calls it.
func (c *Conn) startFastPath() bool {
	f := &c.fast
	if f.on.Load() {
		return true
	}
	if !c.handshakeConfirmed || c.qlogger != nil || c.logger.Debug() || !fastpath.Wanted(f.asked.Load()) {
		return false
	}
	recovery, realRecovery := c.sentPacketHandler.(*ackhandler.FastRecovery)
	packer, realPacker := c.packer.(*packetPacker)
	if !realRecovery || !realPacker { // quic-go's tests use mocks
		return false
	}
	sealer, err := packer.cryptoSetup.Get1RTTSealer() // it is the same for all key phases
	if err != nil {
		return false
	}
	f.turn.Lock()
	f.recovery, f.packer, f.sealer = recovery, packer, sealer
	f.on.Store(true)
	return true
}

// endFastPath publishes the last counts. The loop calls it before the context of the connection ends.
func (c *Conn) endFastPath() {
	if c.fast.on.Load() {
		c.fast.recovery.Tally().Publish()
	}
}

// awaitTurn waits for what the loop would wait for, and lets others take the turn meanwhile. It returns false if the fast
// path is off, and has not waited then.
func (c *Conn) awaitTurn(roomToSend <-chan struct{}) (waited bool) {
	if !c.startFastPath() {
		return false
	}
	c.fast.turn.Unlock()
	select {
	case <-c.closeChan:
		c.setCloseError(c.closeErr.Load()) // puts the signal back for the loop
	case <-c.timer.C:
	case <-c.sendingScheduled:
	case <-roomToSend:
	case <-c.notifyReceivedPacket:
	}
	c.fast.turn.Lock()
	// Packets come before timeouts, which they may make void.
	if c.closeErr.Load() == nil {
		if _, err := c.handlePackets(); err != nil {
			c.setCloseError(&closeError{err: err})
		}
	}
	return true
}

// tryTurn takes the turn if it is free and the connection is open. The fast path is on.
func (c *Conn) tryTurn() (taken bool) {
	if c.closeErr.Load() != nil {
		return false
	}
	if fastpath.Force() {
		fastpath.Count(fastpath.Forced)
		return false
	}
	if !c.fast.turn.TryLock() {
		fastpath.Count(fastpath.Busy)
		return false
	}
	return true
}

// stepOrWake does the usual part of a round of the loop, which is to send and to set the timer. It wakes the loop if the turn
// is taken, or more has to be done.
func (c *Conn) stepOrWake(w written) {
	if !c.tryTurn() {
		w.tell(c.framer)
		c.scheduleSending()
		return
	}
	f := &c.fast
	defer f.turn.Unlock()
	f.written, f.bypass, f.quiet = w, f.quiet && !w.several, false
	if !f.bypass {
		c.endBypass()
	}
	complete := c.step(monotime.Now())
	c.endBypass()
	if !complete {
		c.scheduleSending()
	}
}

func (c *Conn) step(now monotime.Time) (complete bool) {
	lossTimeout := c.fast.recovery.GetLossDetectionTimeout()
	if !lossTimeout.IsZero() && !lossTimeout.After(now) || c.pathManagerOutgoing.Load() != nil {
		return false
	}
	if c.sendQueue.WouldBlock() {
		c.fast.recovery.Tally().Count(fastpath.Limit)
		return false
	}
	c.connIDGenerator.RemoveRetiredConnIDs(now)
	c.blocked = blockModeNone
	if err := c.triggerSending(now); err != nil {
		c.setCloseError(&closeError{err: err})
		return true
	}
	if c.pacingDeadline == deadlineSendImmediately || c.sendQueue.WouldBlock() {
		return false
	}
	c.maybeResetTimer()
	return true
}
