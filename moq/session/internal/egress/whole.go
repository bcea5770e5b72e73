package egress

import "github.com/moqmesh/moqmesh/moq"

// sendWhole sends a small group that is complete, such as a frame of audio, without the state of an open stream. It does
// nothing and returns false if the transport cannot, or if the group may have to wait or expire.
func (v *Delivery) sendWhole(r moq.GroupReader) (sent bool) {
	d := v.sender
	transport, ok := d.conn.(wholeSender)
	if _, subgroup := r.Subgroup(); !ok || subgroup || len(v.open) > 0 || v.flow.id != 0 || v.lastFrame(r.Sequence()) < moq.MaxFrames {
		return false
	}
	d.whole = r
	defer func() { d.whole = moq.GroupReader{} }()
	body, header, ok := v.encodeWhole(&d.whole)
	size := len(d.scratch) + len(body)
	if !ok || size > inlineMax || d.backlog.standing() || !transport.TrySendStream(d.scratch, body, v.urgency) {
		return false
	}

	d.backlog.add(size)
	d.rate.add(size)
	v.sent(size - header)
	d.counters.Load().Egress.Frames.Add(uint64(d.whole.Frames() - r.Frames()))
	v.noteStarted(r.Sequence())
	if d.timeNext() {
		v.timeGroup(r.Arrived())
	}
	return true
}

// encodeWhole reads a group to its end. The stream consists of the sender's scratch buffer and then body, and its first bytes
// are the header. ok is false if the group is incomplete or large, or if the peer's encoding needs more than the frames.
func (v *Delivery) encodeWhole(r *moq.GroupReader) (body []byte, header int, ok bool) {
	d, raw := v.sender, v.peer.Raw(r)
	if !r.Fits(inlineMax) || !raw && (v.accountant == nil || v.headersOnly) {
		return nil, 0, false
	}
	d.scratch = v.peer.AppendHeader(d.scratch[:0], r, moq.MaxFrames)
	header = len(d.scratch)
	if raw {
		body, state, _ := r.Raw()
		return v.appendEnd(body, r, moq.Limit{}, false), header, state == moq.Done
	}
	var last moq.Limit
	p, state, more, _ := r.Next()
	for ; more; p, state, more, _ = r.Next() {
		if p.Start {
			d.scratch, last = v.peer.AppendFrame(d.scratch, p, !last.Set), moq.Limit{Set: true, V: p.Timestamp}
		}
		d.scratch = append(d.scratch, p.Payload...)
	}
	d.scratch = v.appendEnd(d.scratch, r, last, false)
	return nil, header, state == moq.Done
}
