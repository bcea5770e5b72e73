// Package cmaf reads the fragmented MP4 in which broadcasts carry video and audio (ISO/IEC 14496-12). It trusts no size or count in
// its input. It is also the only writer of MP4: of init segments ([Style]), of fragments ([AppendFragment]) and of the heads of
// progressive files ([ProgressiveHead]).
package cmaf

import (
	"encoding/binary"
	"iter"
	"slices"
)

// Boxes yields the type and content of the MP4 boxes in b. It stops at the first that is truncated.
func Boxes(b []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for len(b) >= 8 {
			size, header := uint64(binary.BigEndian.Uint32(b)), uint64(8)
			if size == 0 { // the rest
				size = uint64(len(b))
			} else if size == 1 && len(b) >= 16 {
				size, header = binary.BigEndian.Uint64(b[8:]), 16
			}
			if size < header || size > uint64(len(b)) || !yield(string(b[4:8]), b[header:size]) {
				return
			}
			b = b[size:]
		}
	}
}

// Child returns the content of the first box at a path, or nil.
func Child(b []byte, path ...string) []byte {
	if len(path) == 0 {
		return b
	}
	for name, content := range Boxes(b) {
		if name == path[0] {
			return Child(content, path[1:]...)
		}
	}
	return nil
}

// Box encodes a box.
func Box(name string, content ...[]byte) []byte {
	b := slices.Concat(make([]byte, 4), []byte(name), slices.Concat(content...))
	binary.BigEndian.PutUint32(b, uint32(len(b)))
	return b
}
