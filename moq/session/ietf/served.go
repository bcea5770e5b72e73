package ietf

import (
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// served is a subscription of the peer, the [egress.Subscriber] of its delivery. The result can be
// read when that is done.
type served struct {
	v        moqt.Version
	alias    uint64
	priority uint8 // publisher's priority, as encoded
	renumber bool  // number objects without gaps
	bare     bool  // for an unfinished peer, see quirks

	standing egress.Standing
	err      error // why the track failed
}

// AppendHeader appends the header of a stream with a whole group as one subgroup.
func (v *served) AppendHeader(b []byte, r *moq.GroupReader, until int) []byte {
	h := moqt.SubgroupHeader{
		Alias: v.alias, Group: r.Sequence(), Priority: moqt.Some(v.priority), Properties: true,
		EndOfGroup: until >= moq.MaxFrames, FirstObject: r.First()+r.Frames() == 0,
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
	n := readNote(p.Note, uint64(p.Index))
	if v.renumber {
		n.object, n.gap = uint64(p.Index), 0
	}
	o := moqt.Object{Size: p.Size, Delta: n.gap}
	if first {
		o.Delta = n.object
	}
	if v.bare {
		return o.Append(b, v.v, false)
	}
	var scratch [16]byte
	o.Properties = n.append(scratch[:0], v.v, p.Timestamp)
	return o.Append(b, v.v, true)
}

// AppendDatagram appends a group of one object.
func (v *served) AppendDatagram(b []byte, g moq.Datagram) []byte {
	return moqt.Datagram{
		Alias: v.alias, Group: g.Sequence, EndOfGroup: true, Priority: moqt.Some(v.priority),
		Properties: moqt.AppendTimestamp(nil, v.v, g.Timestamp), Payload: g.Payload,
	}.Append(b, v.v)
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

// Left does nothing.
func (v *served) Left() {}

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
