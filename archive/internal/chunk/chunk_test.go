package chunk

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// records has two groups that overlap; one ends, and one does not.
var records = []Record{
	{Frame, 7, 0, 90000, 1_800_000_000_000, []byte("key")},
	{Frame, 8, 0, 180000, 1_800_000_000_010, []byte("next")},
	{Frame, 7, 1, 93000, 1_800_000_000_020, []byte{}},
	{Whole, 7, 2, 0, 1_800_000_000_020, []byte{}},
}

// build returns a chunk without its footer, and the summary after each record.
func build() (data []byte, after []Summary) {
	data = []byte(Header)
	var s Summary
	for _, r := range records {
		size := len(data)
		data = r.Append(data)
		s.Add(r, len(data)-size)
		after = append(after, Summary{slices.Clone(s.Spans), s.Size, s.Last})
	}
	return data, after
}

// The bytes are the example in docs/reference/archive-format.md, and must never change.
func TestBytesOfARecord(t *testing.T) {
	const want = "0000000f" + "553ed181" + "01" + "07" + "00" + "90bf05" + "80a0f1c2b134" + "6b6579"
	if got := hex.EncodeToString(records[0].Append(nil)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestFooterLocatesGroups(t *testing.T) {
	data, after := build()
	s := after[len(after)-1]
	sealed := append(data, s.Footer()...)
	offset, ok := FooterOffset(sealed[len(sealed)-TrailerSize:])
	got, err := DecodeFooter(sealed[offset:])
	if !ok || err != nil || !cmp.Equal(got, s) || got.Name() != "0000000000000000007-0000000000000000000-0000000000000090000" {
		t.Fatalf("footer at %d, %v: %+v, %v", offset, ok, got, err)
	}
	var read []Record
	for rest := sealed[got.Spans[0].Offset:got.Spans[0].End]; len(rest) > 0; {
		r, size, err := Decode(rest)
		if err != nil {
			t.Fatal(err)
		}
		read, rest = append(read, r), rest[size:]
	}
	if diff := cmp.Diff(records, read); diff != "" || got.Spans[0].Last != Whole || got.Spans[1].Last != Frame {
		t.Errorf("spans %+v, records (-want +got):\n%s", got.Spans, diff)
	}
	if scanned, err := Scan(sealed); err != nil || !cmp.Equal(scanned, s) {
		t.Errorf("a scan finds %+v, %v", scanned, err)
	}
}

func TestScanStopsAtDamage(t *testing.T) {
	data, after := build()
	for at := len(Header); at < len(data); at++ {
		var want Summary
		for _, s := range after {
			if int(s.Size) <= at {
				want = s
			}
		}
		flipped := slices.Clone(data)
		flipped[at] ^= 0x10
		for name, damaged := range map[string][]byte{"cut": data[:at], "flipped": flipped, "zeros": append(data[:at:at], make([]byte, 100)...)} {
			if name == "zeros" && data[at] == 0 {
				continue
			}
			if got, err := Scan(damaged); err != nil || !cmp.Equal(got, want) {
				t.Errorf("%s at %d: %+v, %v, want %+v", name, at, got, err, want)
			}
		}
	}
}

func TestNewerVersionIsNoDamage(t *testing.T) {
	if _, err := Scan([]byte("MOQCHNK\x02")); !errors.Is(err, ErrVersion) {
		t.Errorf("chunk: %v", err)
	}
	if _, err := DecodeIndex([]byte("MOQINDX\x02")); !errors.Is(err, ErrVersion) {
		t.Errorf("index: %v", err)
	}
}

func TestIndexIsWholeOrDamaged(t *testing.T) {
	_, chunks := build()
	data := EncodeIndex(chunks)
	if got, err := DecodeIndex(data); err != nil || !cmp.Equal(got, chunks) {
		t.Errorf("%+v, %v", got, err)
	}
	for size := range data {
		if _, err := DecodeIndex(data[:size]); !errors.Is(err, ErrDamaged) {
			t.Errorf("%d of %d bytes: %v", size, len(data), err)
		}
	}
}

// FuzzChunk puts its input behind a right checksum as well, which a fuzzer would not find.
func FuzzChunk(f *testing.F) {
	data, after := build()
	f.Add(data[len(Header):])
	f.Add(records[0].Append(nil)[envelopeSize:])
	f.Add(after[3].append(nil)[envelopeSize:])
	f.Fuzz(func(t *testing.T, input []byte) {
		wrapped := appendEnvelope(nil, func(b []byte) []byte { return append(b, input...) })
		for _, body := range [][]byte{input, wrapped} {
			chunk := append([]byte(Header), body...)
			if s, _ := Scan(chunk); len(s.Spans) > 0 {
				if again, err := DecodeFooter(s.Footer()); int(s.Size) > len(chunk) || err != nil || !cmp.Equal(again, s) {
					t.Errorf("the footer of %+v reads as %+v, %v", s, again, err)
				}
			}
			chunks, _ := DecodeIndex(slices.Concat([]byte(indexHeader), []byte{1}, body))
			for _, s := range chunks {
				if slices.ContainsFunc(s.Spans, func(p Span) bool { return p.Offset > p.End || p.End > MaxSize }) || bytes.ContainsAny([]byte(s.Name()), "/.") {
					t.Errorf("accepted %+v", s)
				}
			}
		}
	})
}
