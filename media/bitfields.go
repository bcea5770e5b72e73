package media

import "github.com/bluenviron/mediacommon/v2/pkg/bits"

// bitFields reads numbers that do not end with bytes. Past the end they are 0, and short is set.
type bitFields struct {
	b     []byte
	at    int // in bits
	short bool
}

func (f *bitFields) uint(n int) int {
	if n == 0 {
		return 0
	}
	v, err := bits.ReadBits(f.b, &f.at, n)
	f.short = f.short || err != nil
	return int(v)
}

func (f *bitFields) flag() bool { return f.uint(1) == 1 }

func (f *bitFields) skip(n int) {
	if f.at += n; f.at > 8*len(f.b) {
		f.at, f.short = 8*len(f.b), true
	}
}

// golomb reads a ue(v) of H.264, section 9.1.
func (f *bitFields) golomb() int {
	v, err := bits.ReadGolombUnsigned(f.b, &f.at)
	f.short = f.short || err != nil
	return int(v)
}
