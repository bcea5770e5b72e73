package moqlite

import (
	"errors"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// served is a subscription of the peer, the [egress.Subscriber] of its delivery. It belongs to the
// sender's goroutine.
type served struct {
	s       *Session
	id      uint64
	stream  core.SendStream // the subscribe stream, for answers
	objects bool            // it uses the extension for objects
	tracks  bool            // and that for tracks

	departure atomic.Pointer[error] // see EndWithPublishers; any goroutine can set it

	answers   []byte // control messages that were not written yet
	began     bool   // SUBSCRIBE_START was sent
	ended     bool   // SUBSCRIBE_END was sent
	explained bool   // answerEndReason was sent
	uncounted bool   // streams do not match groups, and answerStreams was not sent yet

	promise   promise
	broadcast string
}

// Broadcast implements [egress.Named].
func (v *served) Broadcast() string { return v.broadcast }

// AppendHeader appends the header of a group stream.
func (v *served) AppendHeader(b []byte, r *moq.GroupReader, _ int) []byte {
	if sub, ok := r.Subgroup(); ok {
		v.uncounted = true
		return subgroupHeader{v.id, r.Sequence(), sub}.append(streamSubgroup.Append(b, v.s.v))
	}
	v.promise.note(r.Sequence(), r.Sequence())
	return appendGroupHeader(b, v.s.v, v.id, r)
}

// appendGroupHeader appends the start of a stream for the rest of a group.
func appendGroupHeader(b []byte, v lite.Version, subscribe uint64, r *moq.GroupReader) []byte {
	return lite.AppendGroupStream(b, v, lite.GroupHeader{Subscribe: subscribe, Sequence: r.Sequence(), FrameStart: uint64(r.First() + r.Frames())})
}

// AppendEnd implements [egress.Ender].
func (v *served) AppendEnd(b []byte, r *moq.GroupReader, _ moq.Limit, cut bool) []byte {
	if cut {
		return b
	}
	return v.s.appendGroupEnd(b, r)
}

// Raw is true on 05 and 06 for whole groups.
func (v *served) Raw(r *moq.GroupReader) bool {
	return v.s.v.HasTimestamps() && r.Frames() == 0
}

// AppendFrame appends a frame's header.
func (v *served) AppendFrame(b []byte, p moq.Part, _ bool) []byte {
	if p.Object != nil {
		return appendObject(b, p.Object, p.Timestamp, p.Size)
	}
	return lite.AppendFrameHeader(b, v.s.v, int64(p.Timestamp)-int64(p.Previous), p.Size)
}

// AppendDatagram appends a datagram, if the version has them.
func (v *served) AppendDatagram(b []byte, g moq.Datagram) []byte {
	if !v.s.v.HasDatagrams() {
		return nil
	}
	v.promise.note(g.Sequence, g.Sequence)
	if v.objects {
		v.uncounted = v.uncounted || g.Object != nil
		return appendDatagramPayload(lite.Datagram{Subscribe: v.id, Sequence: g.Sequence, Timestamp: g.Timestamp}.Append(b, v.s.v), g)
	}
	return lite.Datagram{Subscribe: v.id, Sequence: g.Sequence, Timestamp: g.Timestamp, Payload: g.Payload}.Append(b, v.s.v)
}

// Begins answers that the subscription has started.
func (v *served) Begins(sequence uint64) {
	v.began, v.promise.start = true, sequence
	if v.s.v >= lite.V05 {
		v.answers = lite.SubscribeStart{Group: sequence}.Append(v.answers, v.s.v)
	}
}

// Settle sends the end of the track, and ends the subscription after the last group.
func (v *served) Settle(at egress.Standing) (over, retry bool) {
	if at.Known && !v.ended && v.s.v >= lite.V05 && (at.Drained || v.began) {
		v.ended = true
		v.answers = lite.SubscribeEnd{Group: at.End}.Append(v.answers, v.s.v)
	}
	if at.Drained && !at.Open && v.tracks && at.Reason != "" && !v.explained {
		v.explained = true
		v.answers = appendEndReason(v.answers, at.Reason)
	}
	if at.Drained && !at.Open && v.uncounted {
		v.uncounted = false
		v.answers = wire.AppendVarint(append(v.answers, answerStreams), at.Streams)
	}
	if !v.s.tryAnswers(v.stream, &v.answers) {
		return false, true
	}
	if !at.Drained || at.Open {
		return false, false
	}
	v.stream.Close()
	return true, false
}

// tryAnswers writes the pending control messages of a subscription. It returns false if there is no credit.
func (s *Session) tryAnswers(stream core.SendStream, answers *[]byte) bool {
	if len(*answers) == 0 {
		return true
	}
	if err := stream.TryWrite(*answers); errors.Is(err, core.ErrNoCredit) {
		return false
	}
	s.peer.Counters().Control.Sent[core.ClassSubscribe].Add(uint64(len(*answers)))
	*answers = nil
	return true
}

// Failed ends the subscription with an error.
func (v *served) Failed(err error) { endWith(v.stream, v.tracks, err) }

// Left ends the stream.
func (v *served) Left() {
	if reason := v.departure.Load(); reason != nil {
		v.Failed(*reason)
		return
	}
	v.stream.Close()
}
