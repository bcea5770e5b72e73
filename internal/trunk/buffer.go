package trunk

import (
	"math/bits"
	"sync"
)

// A buffer has a capacity of a power of two, from minBuffer up to MaxWindow. A stream has none while it has no data.
type buffer struct{ data []byte }

const minBuffer = 2 << 10

var buffers [32]sync.Pool // by the logarithm of the capacity

// with returns a buffer that has the content of b, which may be nil, and then p.
func (b *buffer) with(p []byte) *buffer {
	var old []byte
	if b != nil {
		old = b.data
	}
	if size := len(old) + len(p); b == nil || size > cap(old) {
		class := bits.Len(uint(max(size, minBuffer) - 1))
		larger, _ := buffers[class].Get().(*buffer)
		if larger == nil {
			larger = &buffer{make([]byte, 1<<class)}
		}
		larger.data = append(larger.data[:0], old...)
		b.release()
		b = larger
	}
	b.data = append(b.data, p...)
	return b
}

func (b *buffer) release() {
	if b != nil {
		buffers[bits.Len(uint(cap(b.data)-1))].Put(b)
	}
}
