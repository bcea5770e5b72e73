package lite

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/moqmesh/moqmesh/moq/wire"
)

func TestFrameBounds(t *testing.T) {
	if _, size, n, err := ParseFrameHeader(AppendFrameHeader(nil, V06, 0, MaxFrame), V06); size != MaxFrame || n != 5 || err != nil {
		t.Errorf("the largest frame: size %d, %d bytes, %v", size, n, err)
	}
	if _, _, n, err := ParseFrameHeader(AppendFrameHeader(nil, V06, 0, MaxFrame+1), V06); n != 0 || !errors.Is(err, wire.ErrTooLarge) {
		t.Errorf("a frame above the bound: %d bytes, %v, want %v", n, err, wire.ErrTooLarge)
	}
}

func TestGroupHeaderBounds(t *testing.T) {
	longest := []byte{27}
	for range 3 {
		longest = append(longest, 0xff, 0x3f, 0, 0, 0, 0, 0, 0, 0)
	}
	if h, n, err := ParseGroupHeader(longest, V07); n != len(longest) || h.FrameStart != 0x3f<<56 || err != nil {
		t.Errorf("the longest GROUP: %+v, %d bytes, %v", h, n, err)
	}
	tests := []struct {
		name string
		in   []byte
		v    Version
		want error
	}{
		{"a length no GROUP has", []byte{28}, V07, wire.ErrTooLarge},
		{"a length of 64 MiB", []byte{0x84, 0, 0, 0}, V06, wire.ErrTooLarge},
		{"bytes left over", []byte{4, 1, 7, 0, 9}, V06, wire.ErrTrailing},
		{"a field missing", []byte{2, 1, 7}, V06, wire.ErrShort},
	}
	for _, tt := range tests {
		if _, n, err := ParseGroupHeader(tt.in, tt.v); n != 0 || !errors.Is(err, tt.want) {
			t.Errorf("%s: %d bytes, %v, want %v", tt.name, n, err, tt.want)
		}
	}
}

func TestFrameTimes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		prev := rapid.Uint64Range(0, wire.MaxVarint).Draw(t, "prev")
		next := rapid.Uint64Range(0, wire.MaxVarint).Draw(t, "next")
		delta := int64(next) - int64(prev)
		if got, ok := FrameTime(prev, delta); got != next || !ok {
			t.Fatalf("FrameTime(%d, %d) = %d, %t, want %d", prev, delta, got, ok, next)
		}
	})
	// Deltas must not lead below zero or above the largest varint.
	for _, tt := range []struct {
		prev  uint64
		delta int64
	}{{0, -1}, {5, -6}, {wire.MaxVarint, 1}, {0, wire.MinDelta}, {wire.MaxVarint, wire.MaxDelta}} {
		if got, ok := FrameTime(tt.prev, tt.delta); ok {
			t.Errorf("FrameTime(%d, %d) = %d, want none", tt.prev, tt.delta, got)
		}
	}
}

// The hot path does not allocate.
func TestHotPathAllocatesNothing(t *testing.T) {
	buf := make([]byte, 0, 64)
	for _, v := range []Version{V04, V06} {
		allocs := testing.AllocsPerRun(100, func() {
			b := AppendGroupStream(buf[:0], v, GroupHeader{Subscribe: 300, Sequence: 70000})
			head := len(b)
			b = AppendFrameHeader(b, v, 3000, 1200)
			if _, n, err := ParseGroupHeader(b[1:head], v); n != head-1 || err != nil {
				t.Fatal(n, err)
			}
			if _, _, n, err := ParseFrameHeader(b[head:], v); n != len(b)-head || err != nil {
				t.Fatal(n, err)
			}
			b = Datagram{Subscribe: 300, Sequence: 7, Timestamp: 3000, Payload: b[:8]}.Append(b[:head], v)
			if _, err := DecodeDatagram(b[head:], v); err != nil {
				t.Fatal(err)
			}
		})
		if allocs != 0 {
			t.Errorf("%s: %v allocations", v, allocs)
		}
	}
}

func BenchmarkAppendFrameHeader(b *testing.B) {
	buf := make([]byte, 0, 64)
	b.ReportAllocs()
	for b.Loop() {
		buf = AppendFrameHeader(buf[:0], V06, 3000, 1200)
	}
}

func BenchmarkParseFrameHeader(b *testing.B) {
	in := AppendFrameHeader(nil, V06, 3000, 1200)
	b.ReportAllocs()
	for b.Loop() {
		if _, _, n, err := ParseFrameHeader(in, V06); n == 0 || err != nil {
			b.Fatal(n, err)
		}
	}
}

func BenchmarkParseGroupHeader(b *testing.B) {
	in := GroupHeader{Subscribe: 300, Sequence: 70000}.Append(nil, V06)
	b.ReportAllocs()
	for b.Loop() {
		if _, n, err := ParseGroupHeader(in, V06); n == 0 || err != nil {
			b.Fatal(n, err)
		}
	}
}

func checkDatagram(t *testing.T, row vector) {
	v, whole, f := row.version(t), row.bytes(t), fields{t, row.Fields}
	payload, err := hex.DecodeString(f.string("payload_hex"))
	if err != nil {
		t.Fatal(err)
	}
	want := Datagram{Subscribe: f.uint("subscribe"), Sequence: f.uint("sequence"), Timestamp: f.uint("timestamp"), Payload: payload}
	if got := want.Append(nil, v); !bytes.Equal(got, whole) {
		t.Errorf("%+v.Append = %x, want %x", want, got, whole)
	}
	got, err := DecodeDatagram(whole, v)
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" || err != nil {
		t.Errorf("%v: -want +got\n%s", err, diff)
	}
	for i := range whole[:len(whole)-len(payload)] {
		if _, err := DecodeDatagram(whole[:i], v); !errors.Is(err, wire.ErrShort) {
			t.Errorf("DecodeDatagram(%x): %v, want %v", whole[:i], err, wire.ErrShort)
		}
	}
}
