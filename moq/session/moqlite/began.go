package moqlite

import (
	"bufio"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// A subscription begins with cached groups, whose age its relay needs for [moq.SubscribeOptions.Since]. So our relays ask to be
// told, with extensionDates; docs/reference/objects.md has the format.

// answerBegan precedes the number of a group, and how many milliseconds ago it began at most. It comes before SUBSCRIBE_START.
const answerBegan = 0x32

// Date implements [egress.Dater].
func (v *served) Date(sequence uint64, at time.Time) {
	if closed(v.s.setupc) && v.s.peerExtensions.dates && sequence <= wire.MaxVarint {
		age := uint64(max(time.Since(at).Milliseconds(), 0))
		v.answers = wire.AppendVarint(wire.AppendVarint(append(v.answers, answerBegan), sequence), age)
	}
}

// readBegan handles answerBegan, and reports whether that was next. An error before its first byte is left to the next read.
func (c *pull) readBegan(r *bufio.Reader) (dated bool, err error) {
	if !c.s.v.HasSetup() || !c.s.peer.Config.Setup.Objects {
		return false, nil
	}
	if next, err := r.Peek(1); err != nil || next[0] != answerBegan {
		return false, nil
	}
	_, _ = r.Discard(1) // it is in the buffer
	sequence, err := wire.QUIC.ReadVarint(r)
	if err != nil {
		return false, err
	}
	age, err := wire.QUIC.ReadVarint(r)
	if err != nil {
		return false, err
	}
	// The age counts from the request, so neither the peer's clock nor a slow answer makes the group seem newer.
	c.w.SetBegan(sequence, c.opened.Add(-time.Duration(min(age, math.MaxInt64/uint64(time.Millisecond)))*time.Millisecond))
	return true, nil
}
