package egress

import "github.com/moqmesh/moqmesh/moq"

// sendWhole sends a small group that is complete, such as a frame of audio, without the state of an open stream. It does
// nothing and returns false if the transport cannot, or if the group may have to wait, expire or be encoded anew.
func (v *Delivery) sendWhole(r moq.GroupReader) (sent bool) {
	d := v.sender
	transport, ok := d.conn.(wholeSender)
	if !ok || len(v.open) > 0 || v.flow.id != 0 || v.lastFrame(r.Sequence()) < moq.MaxFrames {
		return false
	}
	d.whole = r // the dialect takes a pointer, which would move r to the heap
	defer func() { d.whole = moq.GroupReader{} }()
	if _, subgroup := r.Subgroup(); subgroup || !v.peer.Raw(&d.whole) {
		return false
	}
	body, state, err := r.Raw()
	if err != nil || state != moq.Done {
		return false
	}
	d.scratch = v.peer.AppendHeader(d.scratch[:0], &d.whole, moq.MaxFrames)
	size := len(d.scratch) + len(body)
	if size > inlineMax || d.backlog.standing() || !transport.TrySendStream(d.scratch, body, v.urgency) {
		return false
	}

	d.backlog.add(size)
	d.rate.add(size)
	v.sent(len(body))
	d.counters.Load().Egress.Frames.Add(uint64(r.Frames() - d.whole.Frames()))
	v.noteStarted(r.Sequence())
	if d.timeNext() {
		v.timeGroup(r.Arrived())
	}
	return true
}
