package fetchrange

import "github.com/moqmesh/moqmesh/moq/session/internal/ingress"

// position is how much of a group the viewer has been sent.
type position struct {
	next uint64 // the id after the last object that has begun
	size uint64 // of that object's payload
	left uint64 // bytes of that payload that have not been sent
}

// resumed is the [Sink] for a request that begins with an object of which the viewer already has a part. It leaves that
// part out. Objects never change, so the rest can come from another copy.
type resumed struct {
	Sink
	at    position
	found bool   // the source has begun the object
	skip  uint64 // bytes that are still to be left out
}

// Begin implements [Sink].
func (r *resumed) Begin(group uint64, h ingress.ObjectHeader) error {
	if r.found {
		return r.Sink.Begin(group, h)
	}
	if h.ID+1 != r.at.next || h.Size != r.at.size {
		return ErrUnknown
	}
	r.found, r.skip = true, r.at.size-r.at.left
	return nil
}

// Write implements [Sink].
func (r *resumed) Write(p []byte) error {
	n := min(r.skip, uint64(len(p)))
	r.skip -= n
	return r.Sink.Write(p[n:])
}
