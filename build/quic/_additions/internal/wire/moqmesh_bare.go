package wire

import "sync"

// bareFrames holds STREAM frames that have no buffer of their own.
var bareFrames = sync.Pool{New: func() any { return new(StreamFrame) }}

// NewBareFrame returns a copy of f, whose data belong to somebody else.
func NewBareFrame(f StreamFrame) *StreamFrame {
	bare := bareFrames.Get().(*StreamFrame)
	*bare = f
	return bare
}

// MoveTo copies f to dst and recycles f, which the caller must not use again. It does nothing and returns false if f owns a
// pooled buffer, because PutBack needs that very frame.
func (f *StreamFrame) MoveTo(dst *StreamFrame) (moved bool) {
	if f.fromPool {
		return false
	}
	*dst, *f = *f, StreamFrame{}
	bareFrames.Put(f)
	return true
}
