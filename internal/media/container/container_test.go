package container

import (
	"errors"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
)

// The parameter sets of x264 for 640×360 at 30 frames a second, with B-frames.
const (
	sps    = "\x67\x64\x00\x1e\xac\xd9\x40\xa0\x2f\xf9\x70\x11\x00\x00\x03\x00\x01\x00\x00\x03\x00\x3c\x0f\x16\x2d\x96"
	pps    = "\x68\xef\xbc\xb0"
	avcC   = "\x01\x64\x00\x1e\xff\xe1\x00\x1a" + sps + "\x01\x00\x04" + pps
	annexB = "\x00\x00\x00\x01" + sps + "\x00\x00\x01" + pps + "\x00\x00\x01\x65\x88"
	sized  = "\x00\x00\x00\x1a" + sps + "\x00\x00\x00\x04" + pps + "\x00\x00\x00\x02\x65\x88"
)

// Each frame is at 10 ms.
var frames = []struct {
	container, codec, description, frame, want string
	pts                                        int64
	duration                                   uint32
}{
	{catalog.Legacy, "avc3.64001e", "", "\x67\x10" + annexB, sized, 900, 3000},
	{catalog.HangLOC, "avc1.64001e", avcC, "\x08\x08\x43\xe8\x01\x01x\x07\x0a" + sized, sized, 900, 3000},
	{catalog.LOC, "avc1.64001e", avcC, "\x0a\x02ab" + sized, sized, 900, 3000},
	{catalog.LOC, "avc1.64001e", "", annexB, sized, 900, 3000},
	{catalog.LOC, "mp4a.40.2", "\x11\x90", "\x0a\x00aac", "aac", 480, 1024},
	{catalog.Legacy, "mp4a.40.2", "", "\x67\x10\xff\xf1\x4c\x80\x01\x5f\xfcaac", "aac", 480, 1024},
	{catalog.Raw, "avc3.64001e", "", annexB, sized, 900, 3000},
	{catalog.Raw, "opus", "", "\x0a\x00x", "\x0a\x00x", 480, 1920}, // it begins like LOC's private properties
	{catalog.CTS, "avc3.64001e", "", "\x03" + annexB, sized, 900, 3000},
	{catalog.Legacy, "opus", "", "\x67\x10\xf0x", "\xf0x", 480, 480},
}

func rendition(container, codec, description string) catalog.Rendition {
	return catalog.Rendition{
		Video: strings.Contains(codec, "v"), Container: container, Codec: codec, Description: []byte(description),
		Width: 640, Height: 360, SampleRate: 48000, Channels: 2, Language: "pt-BR",
	}
}

func TestContainers(t *testing.T) {
	for _, c := range frames {
		r := rendition(c.container, c.codec, c.description)
		if _, err := Describe(r, nil); errors.Is(err, ErrNeedsFrame) != (r.Video && c.description == "") {
			t.Errorf("%s in %s without a frame: %v", c.codec, c.container, err)
		}
		track, err := Describe(r, []byte(c.frame))
		if err != nil || track.Parsed.Language != "pt-BR" {
			t.Fatalf("%s in %s: %+v, %v", c.codec, c.container, track.Parsed, err)
		}
		f := Frame{Timestamp: 77, Timescale: 1000, Payload: []byte(c.frame)}
		switch c.container {
		case catalog.LOC, catalog.Raw:
			f.Timestamp = 10
		case catalog.CTS:
			f.Timestamp = 7
		}
		got, err := NewReader(track.Parsed).Samples(nil, f)
		if err != nil || len(got) != 1 || string(got[0].Payload) != c.want || got[0].PTS != c.pts || got[0].Duration != c.duration || !got[0].Key {
			t.Errorf("%s in %s: %+v, %v", c.codec, c.container, got, err)
		}
	}
}

// Decode times rise, precede the presentation, and are the same for a reader that begins at any group. The last group is open.
func TestDecodeTimes(t *testing.T) {
	track, err := Describe(rendition(catalog.LOC, "avc1", avcC), nil)
	if err != nil {
		t.Fatal(err)
	}
	all, last := NewReader(track.Parsed), int64(0)
	for number, group := range [][]uint64{{10, 14, 12, 11, 13, 15}, {16, 18, 17}, {19}, {23, 21, 20, 22, 24}} {
		late := NewReader(track.Parsed)
		for i, pts := range group {
			f := Frame{i, pts, 30, []byte(sized)}
			a, errA := all.Samples(nil, f)
			b, errB := late.Samples(nil, f)
			if errA != nil || errB != nil || a[0].DTS != b[0].DTS || a[0].DTS <= last || a[0].DTS > a[0].PTS || number < 3 && last > 0 && a[0].DTS != last+3000 {
				t.Fatalf("frame %d after the decode time %d: %+v and %+v", pts, last, a, b)
			}
			last = a[0].DTS
		}
	}
}

func FuzzReader(f *testing.F) {
	for _, c := range frames {
		f.Add(c.container, c.codec, c.description, []byte(c.frame), uint64(1000))
	}
	for _, codec := range []string{"hev1", "av01", "vp09", "mp3"} {
		f.Add(catalog.LOC, codec, avcC, []byte(annexB), uint64(1))
	}
	f.Fuzz(func(t *testing.T, container, codec, description string, frame []byte, timescale uint64) {
		track, err := Describe(rendition(container, codec, description), frame)
		if err != nil {
			return
		}
		r := NewReader(track.Parsed)
		for i := range 3 {
			if got, _ := r.Samples(nil, Frame{i, 1 << (20 * i), timescale, frame}); len(got) > 0 && (got[0].DTS < 0 || len(got[0].Payload) == 0) {
				t.Errorf("got %+v", got)
			}
		}
	})
}
