package presentation

import "github.com/moqmesh/moqmesh/hls/internal/message"

// Hold changes the memory that a presentation has. When that is full, the newest presentations of the largest account
// stop, perhaps this one.
func (b *Base) Hold(bytes int64) error {
	if !b.memory.Grow(bytes) {
		b.Stop(message.ErrFull) // whoever has evicted it may not have got that far
		return message.ErrFull
	}
	if bytes > 0 {
		b.Host.Cache.trim()
	}
	return nil
}

// Reservation is the memory of a presentation for segments that are being made.
type Reservation struct {
	Of    *Base
	Bytes int64
}

// Raise makes the reservation at least a size, in steps.
func (v *Reservation) Raise(size int64) error {
	const step = 64 << 10
	if size <= v.Bytes {
		return nil
	}
	more := size + step - v.Bytes
	v.Bytes += more
	return v.Of.Hold(more)
}

// Release gives all of the reservation back.
func (v *Reservation) Release() {
	_ = v.Of.Hold(-v.Bytes) // it fails if the presentation has nothing any more
	v.Bytes = 0
}
