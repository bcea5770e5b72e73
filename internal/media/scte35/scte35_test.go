package scte35

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

const noTime = testpack.Immediate

// segment returns the descriptor of a time_signal without a time.
func segment(c testpack.Cue) []byte {
	c.PTS = noTime
	section := c.Section()
	return section[17 : len(section)-4]
}

// change returns a section with other bytes at an offset, and a correct CRC.
func change(section []byte, offset int, to ...byte) []byte {
	b := slices.Clone(section[:len(section)-4])
	copy(b[offset:], to)
	return testpack.Seal(b)
}

var (
	out     = testpack.Cue{ID: 7, Out: true, PTS: 1 << 32, Duration: 30 * Clock}.Section()
	wantOut = Cue{
		Command: SpliceInsert, Timed: true, PTS: 1 << 32, Kind: Out, HasID: true, ID: 7, Duration: 30 * time.Second,
	}
)

var sections = map[string]struct {
	section []byte
	want    Cue
}{
	"out":                      {out, wantOut},
	"unknown command length":   {change(out, 11, 0xFF, 0xFF), wantOut},
	"encrypted":                {change(out, 4, 0x82), Cue{Encrypted: true}},
	"splice_null":              {testpack.SpliceSection(0, SpliceNull, nil, nil), Cue{Heartbeat: true}},
	"bandwidth_reservation":    {testpack.SpliceSection(0, 7, nil, nil), Cue{Command: 7, Heartbeat: true}},
	"private_command":          {testpack.SpliceSection(0, 0xFF, []byte("ABCDe"), nil), Cue{Command: PrivateCommand}},
	"time_signal without time": {testpack.SpliceSection(9, TimeSignal, []byte{0x7F}, nil), Cue{Command: TimeSignal}},
	"adjusted across the wrap": {
		testpack.Cue{ID: 1, PTS: 5, Adjustment: Period - 100}.Section(),
		Cue{Command: SpliceInsert, Timed: true, PTS: 5, Kind: In, HasID: true, ID: 1},
	},
	"immediate": {
		testpack.Cue{ID: 2, Out: true, PTS: noTime, Adjustment: 9}.Section(),
		Cue{Command: SpliceInsert, Kind: Out, HasID: true, ID: 2},
	},
	"cancel": {
		testpack.Cue{ID: 3, Cancel: true}.Section(),
		Cue{Command: SpliceInsert, HasID: true, ID: 3, Cancel: true},
	},
	"components": {
		testpack.SpliceSection(1, SpliceInsert, []byte("\x00\x00\x00\x04\x7F\xAF\x02\x01\xFE\x00\x00\x00\x08\x02\x7F"+
			"\xFE\x00\x01\x5F\x90\x00\x01\x00\x00"), nil),
		Cue{Command: SpliceInsert, Timed: true, PTS: 9, Kind: Out, HasID: true, ID: 4, Duration: time.Second},
	},
	"end of a placement opportunity": {
		testpack.Cue{Signal: 0x35, ID: 5, PTS: 10, UPID: "urn:x"}.Section(),
		Cue{Command: TimeSignal, Timed: true, PTS: 10, Kind: In, HasID: true, ID: 5, Segments: []Segment{
			{ID: 5, Type: 0x35},
		}},
	},
	"cancelled segment": {
		testpack.Cue{Signal: 0x34, ID: 6, PTS: noTime, Cancel: true}.Section(),
		Cue{Command: TimeSignal, HasID: true, ID: 6, Cancel: true, Segments: []Segment{{ID: 6, Cancel: true}}},
	},
	"splice_null with descriptors": {
		testpack.SpliceSection(0, SpliceNull, nil, slices.Concat(
			[]byte("\x02\x04ABCD\x00\x08CUEI\x00\x00\x00\x01"), // private, and an avail_descriptor
			segment(testpack.Cue{Signal: 0x11, ID: 1}), segment(testpack.Cue{Signal: 0x31, ID: 2}),
			segment(testpack.Cue{Signal: 0x30, ID: 3, Duration: Clock / 2}),
		)),
		Cue{Kind: Out, HasID: true, ID: 3, Duration: time.Second / 2, Segments: []Segment{
			{ID: 1, Type: 0x11}, {ID: 2, Type: 0x31}, {ID: 3, Type: 0x30, Duration: time.Second / 2},
		}},
	},
}

func TestParse(t *testing.T) {
	for name, c := range sections {
		if got, err := Parse(c.section); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, c.want)
		}
		for n := 3; n < len(c.section)-4 && !c.want.Encrypted; n++ {
			if got, err := Parse(testpack.Seal(c.section[:n])); err == nil {
				t.Errorf("%s: its first %d bytes are taken for %+v", name, n, got)
			}
		}
	}
	flipped := slices.Clone(out)
	flipped[20] ^= 1
	for name, section := range map[string][]byte{
		"nothing": nil, "wrong CRC": flipped, "another table": change(out, 0, 2), "another version": change(out, 3, 1),
		"bytes after it": append(slices.Clone(out), 0),
	} {
		if got, err := Parse(section); err == nil {
			t.Errorf("%s is taken for %+v", name, got)
		}
	}
}

// FuzzSection gives its input a correct length and CRC, so that the fields are reached.
func FuzzSection(f *testing.F) {
	for _, c := range sections {
		f.Add(c.section[:len(c.section)-4])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) >= 3 {
			b = testpack.Seal(b)
		}
		if c, _ := Parse(b); c.PTS < 0 || c.PTS >= Period || c.Duration < 0 || c.Cancel && c.Kind != Command {
			t.Errorf("%x is read as %+v", b, c)
		}
	})
}
