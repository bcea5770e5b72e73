package cmaf

// Fields reads big-endian numbers. Past the end they are 0.
type Fields struct {
	Rest  []byte // what has not been read
	Short bool   // a read has gone past the end
}

// Take reads n bytes, which alias the input; nil = there are fewer.
func (f *Fields) Take(n int) []byte {
	if uint(n) > uint(len(f.Rest)) {
		f.Rest, f.Short = nil, true
		return nil
	}
	b := f.Rest[:n]
	f.Rest = f.Rest[n:]
	return b
}

// Uint reads a number of size bytes.
func (f *Fields) Uint(size int) (v uint64) {
	for _, c := range f.Take(size) {
		v = v<<8 | uint64(c)
	}
	return v
}

// Uint32 reads a number of four bytes.
func (f *Fields) Uint32() uint32 { return uint32(f.Uint(4)) }

// optional reads a field that is there if flag is not 0.
func (f *Fields) optional(flag, otherwise uint32) uint32 {
	if flag == 0 {
		return otherwise
	}
	return f.Uint32()
}

// FullBox starts to read a box with a version and flags. The version decides the size of its times, in bytes.
func FullBox(b []byte) (f Fields, timeSize int, flags uint32) {
	f.Rest = b
	if flags = f.Uint32(); flags>>24 == 1 {
		return f, 8, flags
	}
	return f, 4, flags
}
