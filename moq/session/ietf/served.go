package ietf

import (
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// served is a subscription of the peer, the [egress.Subscriber] of its delivery. The result can be
// read when that is done.
type served struct {
	v        moqt.Version
	alias    uint64
	priority uint8 // publisher's priority, as encoded
	noStatus bool  // leave out objects that only have a status
	bare     bool  // for an unfinished peer, see quirks

	ended    atomic.Bool // an object has reported the end of the track
	standing egress.Standing
	err      error // why the track failed

	departure atomic.Pointer[error] // see EndWithPublishers; any goroutine can set it
}

// AppendHeader appends the header of a stream with a subgroup, or with a whole group as one.
func (v *served) AppendHeader(b []byte, r *moq.GroupReader, until int) []byte {
	h := moqt.SubgroupHeader{
		Alias: v.alias, Group: r.Sequence(), Priority: moqt.Some(v.priority), Properties: true,
		EndOfGroup: until >= moq.MaxFrames, FirstObject: r.First()+r.Frames() == 0,
	}
	if sub, ok := r.Subgroup(); ok {
		h.Priority, h.EndOfGroup, h.FirstObject = moqt.Some(255-sub.Priority), sub.EndsGroup, !sub.Partial
		if h.Subgroup = sub.ID; sub.ID != 0 {
			h.SubgroupID = moqt.SubgroupExplicit
		}
	}
	if !v.bare {
		return h.Append(b, v.v)
	}
	h.Priority, h.Properties = moqt.Optional[uint8]{}, false
	head := h.Append(nil, v.v)
	return append(append(b, head[0], 0, byte(len(head)-1)), head[1:]...)
}

// Raw is always false: package moq stores frames in the encoding of moq-lite.
func (v *served) Raw(*moq.GroupReader) bool { return false }

// AppendFrame appends an object's header.
func (v *served) AppendFrame(b []byte, p moq.Part, first bool) []byte {
	o := moqt.Object{Size: p.Size, Delta: p.Skipped}
	if first {
		o.Delta = p.ID()
	}
	if p.Object != nil {
		if !v.sends(p.Object.Status) {
			return b
		}
		o.Status = moqt.Status(p.Object.Status)
	}
	var scratch [24]byte
	if p.UnusedBelow > 0 {
		stated := moqt.Properties{{ID: moqt.PropertyTimestamp, Number: p.Timestamp}, {ID: moqt.PropertyGroupGap, Number: p.UnusedBelow}}
		o.Properties = stated.Append(scratch[:0], v.v)
	} else {
		o.Properties = properties.Encode(scratch[:0], p.Object, p.Timestamp, v.v)
	}
	return o.Append(b, v.v, !v.bare)
}

// sends reports whether the peer gets an object with this status.
func (v *served) sends(status moq.ObjectStatus) bool {
	if status == moq.StatusEndOfTrack {
		v.ended.Store(true)
	}
	return status == moq.StatusNormal || !v.noStatus && (status != moq.StatusDoesNotExist || v.v <= moqt.Draft15)
}

// AppendDatagram appends an object. One from moq-lite is a whole group.
func (v *served) AppendDatagram(b []byte, g moq.Datagram) []byte {
	m := moqt.Datagram{
		Alias: v.alias, Group: g.Sequence, EndOfGroup: true, Priority: moqt.Some(v.priority),
		Properties: properties.Encode(nil, g.Object, g.Timestamp, v.v), Payload: g.Payload,
	}
	if o := g.Object; o != nil {
		if !v.sends(o.Status) {
			return nil
		}
		m.Object, m.EndOfGroup, m.Priority, m.Status = o.ID, o.EndsGroup, moqt.Some(255-o.Priority), moqt.Status(o.Status)
	}
	return m.Append(b, v.v)
}

// Begins does nothing, since the subscription was already answered.
func (v *served) Begins(uint64) {}

// Settle ends the subscription after the last group.
func (v *served) Settle(at egress.Standing) (over, retry bool) {
	v.standing = at
	return (at.Drained || at.Reached) && !at.Open, false
}

// ranged reports whether the subscription ended with the requested range.
func (v *served) ranged() bool { return v.standing.Reached && !v.standing.Drained }

// Failed stores the reason.
func (v *served) Failed(err error) { v.err = err }

// Left stores the reason, if it is the publishers who have left.
func (v *served) Left() {
	if reason := v.departure.Load(); reason != nil {
		v.err = *reason
	}
}

// sendEnd reports the end of the track on its own stream.
func (v *served) sendEnd(conn core.Conn) {
	stream, err := conn.OpenUniStream()
	if err != nil {
		return // the end of the subscription reports it too
	}
	h := moqt.SubgroupHeader{
		Alias: v.alias, Group: v.standing.End, Priority: moqt.Some(v.priority), EndOfGroup: true, FirstObject: true,
	}
	end := moqt.Object{Status: moqt.StatusEndOfTrack}
	if stream.TryWrite(end.Append(h.Append(nil, v.v), v.v, false)) != nil {
		stream.Reset(0)
		return
	}
	stream.Close()
	v.standing.Streams++
}
