package media

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/codecs"
)

// TestCaptionsAfterTheSlicesKeepTheirFrame: with B-frames, those of the next frame in decode order would be in the wrong order.
func TestCaptionsAfterTheSlicesKeepTheirFrame(t *testing.T) {
	var b bytes.Buffer
	track := &mpegts.Track{Codec: new(codecs.H264)}
	w := &mpegts.Writer{W: &b, Tracks: []*mpegts.Track{track}}
	err := w.Initialize()
	unit := func(frame int) []byte { return fmt.Appendf(nil, "\x06\x04\x07frame %d\x80", frame) }
	for i := 0; i < 3 && err == nil; i++ {
		err = w.WriteH264(track, int64(i)*3000, int64(i)*3000, [][]byte{testSPS, testPPS, {0x65, 0x88, 0x84}, unit(i)})
	}
	if err != nil {
		t.Fatal(err)
	}
	c := collect(t, b.Bytes())
	if len(c.tracks) != 1 || len(c.samples[c.tracks[0]]) != 3 {
		t.Fatalf("got %v, want three frames", c.samples)
	}
	for i, s := range c.samples[c.tracks[0]] {
		if !bytes.HasSuffix(s.Payload, unit(i)) || bytes.Count(s.Payload, []byte("frame")) != 1 {
			t.Errorf("frame %d is %q", i, s.Payload)
		}
	}
}

// TestCatalogsNameCaptions: a channel is listed in both catalogs from its first caption on, at the cost of one new catalog.
func TestCatalogsNameCaptions(t *testing.T) {
	const messages = "\x05\x03\x00\x00\x03\x01" + "\x04\x0e\xb5\x00\x31GA94\x03\x41\xff\xfd\x15\x20\xff\x80"
	const want = `"accessibility":[{"scheme":"urn:scte:dash:cc:cea-608:2015","value":"CC3=und"}]`
	for codec, header := range map[string]string{"avc1.64001e": "\x06", "hvc1.1.6.L93": "\x4e\x01"} {
		b := newBench(t)
		b.video.Codec = codec
		b.play(200, 0)
		before := b.w.hang.next
		frame := append([]byte{0, 0, 0, byte(len(header + messages))}, header+messages+"\xff\xff\xff\xff\x06"...)
		for at := int64(200); at < 400; at += 40 {
			b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Payload: frame}))
		}
		if n := b.w.hang.next - before; n != 1 {
			t.Errorf("%s: %d new catalogs, want 1", codec, n)
		}
		msf := msfCatalog(b.w.tracks, false, "", "")
		b.check(b.w.Close())
		for track, doc := range map[string][]byte{HangCatalog: catalog(t, b.b), MSFCatalog: msf} {
			if got := string(doc); strings.Count(got, want) != 1 {
				t.Errorf("%s: %s is %s, want %s in it", codec, track, got, want)
			}
		}
	}
}
