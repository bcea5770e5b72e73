package moq

import (
	"bytes"
	"fmt"
)

// ErrConflict is an ErrMalformed: one subscription has brought an object twice, with another payload or subgroup. MoQ
// Transport demands that the track ends (draft 23, 7.1).
var ErrConflict = fmt.Errorf("copies of an object differ: %w", ErrMalformed)

// conflictWith returns the error for a copy that differs from the one in a subgroup. If that came over another route,
// the publisher may have changed, and only the stream ends.
func (w *GroupWriter) conflictWith(sub *Group) error {
	if sub.sub.feed == w.feed {
		return ErrConflict
	}
	return ErrMalformed
}

// checkCopyLocked checks payload against what another stream has stored of the same object, so that no object is made
// of two different copies. p comes before the w.left bytes that are still missing.
func (w *GroupWriter) checkCopyLocked(p []byte) error {
	in := w.stream.in
	data := in.storage()
	var lacking uint64
	if w.at == len(data.frames) {
		lacking = data.pending
	}
	if lacking >= w.left+uint64(len(p)) || w.g.track.cache.head > 0 {
		return nil
	}
	ref, ok := w.g.set.find(w.stream.next - 1)
	if !ok || ref.in != in {
		return nil
	}
	skip := int(ref.offset) + int(ref.mark().size) - int(w.left) - len(p)
	for _, chunk := range data.chunks[ref.chunk:] {
		from := min(skip, len(chunk))
		n := min(len(p), len(chunk)-from)
		if !bytes.Equal(p[:n], chunk[from:from+n]) {
			return w.conflictWith(in)
		}
		if p, skip = p[n:], skip-from; len(p) == 0 {
			break
		}
	}
	return nil
}
