package moqlite

import (
	"bufio"
	"cmp"
	"math"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// A publisher on moq-lite skips groups in silence, and a gap in their numbers need not be a loss. So our relays ask to be
// told, with extensionSkips; docs/reference/objects.md has the format. SUBSCRIBE_DROP cannot do that: it
// counts in place of a stream, while we also report streams whose header may have arrived. Other viewers on 06 get
// SUBSCRIBE_DROP for the groups that have had no stream, or none with a header.

const (
	// answerSkipped precedes the number of a group that is left out or cut short, and the stream code that says why.
	answerSkipped = 0x31
	// maxAnswers is how many bytes of answers can wait for credit before no more reports are added.
	maxAnswers = 1 << 10
	// maxDropped is how many groups of one SUBSCRIBE_DROP are reported. A subscription collects no more.
	maxDropped = 64
)

// takesSkips reports whether the peer has the extension. Its SETUP can arrive after its first subscription.
func (s *Session) takesSkips() bool { return closed(s.setupc) && s.peerExtensions.skips }

// WantsReports implements [egress.Reporter].
func (v *served) WantsReports() bool { return v.s.takesSkips() || v.s.v >= lite.V06 && !v.objects }

// WantsResets implements [egress.Reporter].
func (v *served) WantsResets() bool { return v.s.takesSkips() }

// Report implements [egress.Reporter].
func (v *served) Report(sequence uint64, code core.StreamCode) bool {
	if len(v.answers) >= maxAnswers {
		return false
	}
	sequence = min(sequence, wire.MaxVarint)
	if v.s.takesSkips() {
		v.answers = wire.AppendVarint(wire.AppendVarint(append(v.answers, answerSkipped), sequence), uint64(code))
		return true
	}
	reason := cmp.Or(code, core.StreamExpired) // 0 would declare the number unused
	v.drop(lite.SubscribeDrop{First: sequence, Last: sequence, Code: uint64(reason)})
	return true
}

// readSkipped handles answerSkipped for as long as that is next. An error before its first byte is left to the next read.
func (c *pull) readSkipped(r *bufio.Reader) error {
	for c.s.v.HasSetup() && c.s.peer.Config.Setup.Objects {
		if next, err := r.Peek(1); err != nil || next[0] != answerSkipped {
			break
		}
		_, _ = r.Discard(1) // it is in the buffer
		sequence, err := wire.QUIC.ReadVarint(r)
		if err != nil {
			return err
		}
		code, err := wire.QUIC.ReadVarint(r)
		if err != nil {
			return err
		}
		c.watchdog.Heard()
		c.skipped(sequence, code)
	}
	return nil
}

// dropped handles a SUBSCRIBE_DROP.
func (c *pull) dropped(m lite.SubscribeDrop) {
	if m.Last < m.First {
		return
	}
	c.mu.Lock()
	c.unsent += min(m.Last-m.First+1, wire.MaxVarint-c.unsent)
	c.mu.Unlock()
	if m.Code == 0 || m.Code == uint64(codeUnused) {
		c.declared(m)
		return
	}
	if c.w.Track().HasUnused() { // only the first number is known to be a group
		m.Last = m.First
	}
	for back := min(m.Last-m.First, maxDropped-1) + 1; back > 0; back-- {
		c.skipped(m.Last-(back-1), m.Code)
	}
}

// skipped handles a group that the peer has and does not send. Groups below its start are not part of the subscription.
func (c *pull) skipped(sequence, code uint64) {
	if from, started := c.start(); !started || sequence < from {
		return
	}
	reason := egress.ModelError(&core.StreamError{Code: core.StreamCode(code), Coded: code <= math.MaxUint32, Remote: true})
	if !c.opening.postpone(sequence, reason) {
		c.w.OmitGroup(sequence, reason)
	}
}
