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

// fields reads the big-endian numbers of a box. Past the end they are 0, and short is set.
type fields struct {
	b     []byte
	short bool
}

func (f *fields) uint(size int) (v uint64) {
	if size > len(f.b) {
		f.b, f.short = nil, true
		return 0
	}
	for _, c := range f.b[:size] {
		v = v<<8 | uint64(c)
	}
	f.b = f.b[size:]
	return v
}

func (f *fields) uint32() uint32 { return uint32(f.uint(4)) }

// optional reads a field that is there if flag is not 0.
func (f *fields) optional(flag, otherwise uint32) uint32 {
	if flag == 0 {
		return otherwise
	}
	return f.uint32()
}

// fullBox starts to read a box with a version and flags. The version decides the size of its times, in bytes.
func fullBox(b []byte) (f fields, timeSize int, flags uint32) {
	f.b = b
	if flags = f.uint32(); flags>>24 == 1 {
		return f, 8, flags
	}
	return f, 4, flags
}
