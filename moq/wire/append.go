package wire

import "strings"

// AppendOptional appends an integer that may be absent, the inverse of
// Reader.Optional. The largest that fits is MaxVarint-1; one more is written as
// that, since a bound taken from a dialect that sends it plain may reach it.
func (e Encoding) AppendOptional(b []byte, v uint64, ok bool) []byte {
	if !ok {
		return e.AppendVarint(b, 0)
	}
	return e.AppendVarint(b, min(v, MaxVarint-1)+1)
}

// AppendBool appends one byte, 0 or 1.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// AppendString appends the length of s in bytes, then s.
func (e Encoding) AppendString(b []byte, s string) []byte {
	return append(e.AppendVarint(b, uint64(len(s))), s...)
}

// AppendBytes appends the length of p, then p.
func (e Encoding) AppendBytes(b, p []byte) []byte {
	return append(e.AppendVarint(b, uint64(len(p))), p...)
}

// Signed deltas travel as varints of (n << 1) ^ (n >> 63), so that small
// numbers of either sign stay short.
const (
	MinDelta = -1 << 61  // smallest delta that fits a varint
	MaxDelta = 1<<61 - 1 // largest delta that fits a varint
)

// Zigzag folds the sign of n into its lowest bit: 0, -1, 1, -2 become 0, 1, 2, 3.
func Zigzag(n int64) uint64 { return uint64(n<<1) ^ uint64(n>>63) }

// Unzigzag is the inverse of Zigzag.
func Unzigzag(v uint64) int64 { return int64(v>>1) ^ -int64(v&1) }

// AppendZigzag appends n, which callers keep within MinDelta and MaxDelta.
func (e Encoding) AppendZigzag(b []byte, n int64) []byte {
	return e.AppendVarint(b, Zigzag(n))
}

// CutText returns the beginning of s that fits into most bytes, as valid UTF-8: a character
// at the border goes as a whole.
func CutText(s string, most int) string {
	return strings.ToValidUTF8(s[:min(len(s), most)], "")
}
