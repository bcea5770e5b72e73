package lite07

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// vector is a stream that two clients on the crate moq-net 0.22.8 (interop/moqnet) have exchanged.
type vector struct {
	Stream       string // uni, bidi or datagram
	Hex, Answers string
	Track        string // what the info of a group's track says
}

type reader = func(wire.ByteReader) (Message, error)

// untyped returns the reader of a message without a type.
func untyped[M Message](decode func([]byte) (M, error)) reader {
	return func(r wire.ByteReader) (Message, error) {
		body, err := ReadBody(r)
		if err != nil {
			return nil, err
		}
		return decode(body)
	}
}

// requests has for each type of bidirectional stream the readers of its request, of what follows that, and of the answers.
var requests = map[lite.BidiStream][3]reader{
	lite.StreamSubscribe: {untyped(DecodeSubscribe), untyped(DecodeSubscribeUpdate), ReadAnswer},
	lite.StreamTrack:     {untyped(DecodeTrack), nil, untyped(DecodeTrackInfo)},
	StreamAuth:           {untyped(DecodeAuth), nil, ReadAuthAnswer},
	StreamTracks:         {untyped(DecodeTracks), nil, ReadList},
	StreamDatagrams:      {untyped(DecodeDatagrams), nil, untyped(DecodeDatagramsInfo)},
}

func unhex(t testing.TB, s string) []byte {
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestVectors: each stream reads as the golden file says, is written again byte for byte, and no message reads when it is cut.
func TestVectors(t *testing.T) {
	var text strings.Builder
	for _, v := range golden.JSON[[]vector](t, "testdata/streams.json") {
		b := unhex(t, v.Hex)
		switch fmt.Fprintf(&text, "\n%s %d\n", v.Stream, b[0]); {
		case v.Stream == "datagram":
			m, err := DecodeDatagram(b)
			if fmt.Fprintf(&text, "%d %d %q\n", m.Subscribe, m.Key, m.Payload); err != nil || !bytes.Equal(m.Append(nil), b) {
				t.Errorf("%x reads as %+v, %v", b, m, err)
			}
		case v.Stream == "bidi":
			readers := requests[lite.BidiStream(b[0])]
			checkMessages(t, &text, b[1:], readers[0], readers[1])
			checkMessages(t, &text, unhex(t, v.Answers), readers[2], readers[2])
		case lite.UniStream(b[0]) == StreamAnnounce:
			checkMessages(t, &text, b[1:], ReadAnnounce, ReadAnnounce)
		case lite.UniStream(b[0]) == lite.StreamSetup:
			m, err := lite.DecodeSetup(b[2:], lite.V07)
			fmt.Fprintf(&text, "%+v %v\n", m, err)
		default:
			checkGroup(t, &text, b[1:], v.Track)
		}
	}
	golden.File(t, "testdata/streams.txt", text.String())
}

func checkMessages(t *testing.T, text io.Writer, b []byte, first, rest reader) {
	for read := first; len(b) > 0; read = rest {
		r := bytes.NewReader(b)
		m, err := read(r)
		whole := b[:len(b)-r.Len()]
		if err != nil || !bytes.Equal(m.Append(nil), whole) {
			t.Fatalf("%x reads as %+v, %v", b, m, err)
		}
		for n := range len(whole) {
			if m, err := read(bytes.NewReader(whole[:n])); err == nil || errors.Is(err, ErrInvalid) {
				t.Errorf("the first %d bytes of %x read as %+v, %v", n, whole, m, err)
			}
		}
		fmt.Fprintf(text, "%T%+v\n", m, m)
		b = b[len(whole):]
	}
}

func checkGroup(t *testing.T, text io.Writer, b []byte, track string) {
	group, n, err := lite.ParseGroupHeader(b, lite.V07)
	if fmt.Fprintf(text, "%+v\n", group); err != nil || !bytes.Equal(group.Append(nil, lite.V07), b[:n]) {
		t.Fatalf("%x reads as %+v, %v", b, group, err)
	}
	layout := Layout{Inflated: strings.HasSuffix(track, "compressed")}
	for b = b[n:]; len(b) > 0; layout.Delta = strings.HasPrefix(track, "timed") {
		h, n, err := ParseFrameHeader(b, layout)
		if fmt.Fprintf(text, "%+v\n", h); err != nil || n == 0 || !bytes.Equal(h.Append(nil, layout), b[:n]) {
			t.Fatalf("%x reads as %+v, %v", b, h, err)
		}
		b = b[n+int(h.Size):]
	}
}

// TestByTheDraft has what that client does not send, encoded by hand from the draft. An empty message stands for an invalid one.
func TestByTheDraft(t *testing.T) {
	subscribe, update, info := untyped(DecodeSubscribe), untyped(DecodeSubscribeUpdate), untyped(DecodeTrackInfo)
	for _, tt := range []struct {
		read reader
		hex  string
		want Message
	}{
		{ReadAnnounce, "000f 02 01 0162 0169 01 03 05 01 02 80 02 07 08", AnnounceStart{2, 1, "b", Identity{"i", true}, Claim{3, 5, 1, Draining, 128, []uint64{7, 8}}}},
		{ReadAnnounce, "0207 04 01 02 00 01 80 00", AnnounceUpdate{4, Claim{Epoch: 1, Cost: 2, Flags: Unavailable, Priority: 128}}},
		{ReadAnnounce, "0102 04 01", AnnounceEnd{4, true}},
		{ReadAnnounce, "0507 01 01 03 01 0161 00", AnnounceRequest{true, []uint64{3}, []Prefix{{"a", false}}}},
		{ReadAnnounce, "000b 00 00 00 00 00 00 00 00 00 80 00", nil},
		{ReadAnnounce, "000c 00 01 00 0169 00 00 00 00 00 80 00", nil},
		{ReadAnnounce, "0207 04 01 02 00 08 80 00", nil},
		{ReadAnnounce, "0208 04 01 02 00 00 80 01 00", nil},
		{ReadAnnounce, "0700", nil},
		{update, "10 01 00 01 80 01 04 09 02 65 00 01 02 07 00 00 0b", SubscribeUpdate{
			[]uint64{0}, []Range{{128, true, Anchor{Kind: Joined, At: 9, Frame: 2, MaxAge: 100 * time.Millisecond}, Anchor{}}},
			[]Retune{{2, 7, false, Unlimited}}, lite.Some(10),
		}},
		{subscribe, "0e 00 0161 00 00 00 0176 01 80 00 00 00 01", Subscribe{0, Track{Target{Broadcast: "a"}, "v"}, []Range{{Priority: 128}}, true}},
		{subscribe, "0e 00 0161 00 01 00 0176 01 80 00 00 00 00", nil},
		{subscribe, "0e 00 0161 00 00 00 0176 01 80 02 00 00 00", nil},
		{subscribe, "0e 00 0161 00 00 00 0176 01 80 00 05 00 00", nil},
		{subscribe, "10 00 0161 00 00 00 0176 01 80 00 00 03 00 00 00", nil},
		{subscribe, "c10000", nil},
		{ReadAnswer, "0403 02 00 01", SubscribeStart{Range: 2, Edge: Edge{Kind: EdgeEmpty}}},
		{ReadAnswer, "0202 03 05", Unsent{Dropped, 3, 5, 0}},
		{ReadAnswer, "0503 03 05 64", Unsent{Old, 3, 5, 100 * time.Millisecond}},
		{ReadAnswer, "0202 05 05", nil},
		{ReadAnswer, "0403 02 00 03", nil},
		{info, "06 80 00 00 03 00 00", TrackInfo{Priority: 128, MaxAge: Unlimited, Refresh: lite.Some(2)}},
		{info, "06 80 00 00 00 00 02", nil},
		{ReadList, "0103 01 0176", TracksRemove{Listed{true, "v"}, false}},
		{ReadList, "0500", nil},
		{ReadAuthAnswer, "0006 01 0161 00 83e8", AuthOK{Publish: []string{"a"}, Expires: time.Second}},
	} {
		b := unhex(t, strings.ReplaceAll(tt.hex, " ", ""))
		got, err := tt.read(bytes.NewReader(b))
		if tt.want == nil && !errors.Is(err, ErrInvalid) {
			t.Errorf("%s reads as %+v, %v", tt.hex, got, err)
		}
		if tt.want != nil && (!reflect.DeepEqual(got, tt.want) || !bytes.Equal(tt.want.Append(nil), b)) {
			t.Errorf("%s reads as %+v, %v; want %+v, which is %x", tt.hex, got, err, tt.want, tt.want.Append(nil))
		}
	}
}

func TestPaths(t *testing.T) {
	for path, want := range map[string]int{"": 0, "a": 1, "a/b": 2, `a\/b/c`: 2, `a\\/b`: 2, `\x80`: -1, `a\`: -1, `\\\`: -1, "a\n": -1, "\u0085": -1} {
		if valid := ValidPath(path); valid != (want >= 0) || valid && len(Segments(path)) != want {
			t.Errorf("%q is valid: %v, and has the segments %q", path, valid, Segments(path))
		}
	}
}

// FuzzMessages: whatever reads as a message is written as one that reads the same.
func FuzzMessages(f *testing.F) {
	readers := []reader{ReadAnnounce}
	for _, kind := range []lite.BidiStream{lite.StreamSubscribe, lite.StreamTrack, StreamAuth, StreamTracks, StreamDatagrams} {
		for _, read := range requests[kind] {
			if read != nil {
				readers = append(readers, read)
			}
		}
	}
	for _, v := range golden.JSON[[]vector](f, "testdata/streams.json") {
		f.Add(unhex(f, v.Hex)[1:])
		f.Add(unhex(f, v.Answers))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, read := range readers {
			for r := bytes.NewReader(b); ; {
				m, err := read(r)
				if err != nil {
					break
				}
				if same, err := read(bytes.NewReader(m.Append(nil))); err != nil || !reflect.DeepEqual(m, same) {
					t.Fatalf("%+v reads again as %+v, %v", m, same, err)
				}
			}
		}
	})
}

// FuzzFrames does the same for the header of a frame, and for a datagram.
func FuzzFrames(f *testing.F) {
	f.Add([]byte{0, 5}, true, false)
	f.Add([]byte{0x81, 0x2c, 0xc0, 0x9c, 0x40, 7}, true, true)
	f.Fuzz(func(t *testing.T, b []byte, delta, inflated bool) {
		layout := Layout{delta, inflated}
		if h, n, _ := ParseFrameHeader(b, layout); n > 0 {
			if same, _, err := ParseFrameHeader(h.Append(nil, layout), layout); same != h || err != nil || n > len(b) {
				t.Fatalf("%+v reads again as %+v, %v", h, same, err)
			}
		}
		if m, err := DecodeDatagram(b); err == nil {
			if same, err := DecodeDatagram(m.Append(nil)); err != nil && len(m.Append(nil)) <= MaxDatagram || same.Key != m.Key && err == nil {
				t.Fatalf("%+v reads again as %+v, %v", m, same, err)
			}
		}
	})
}
