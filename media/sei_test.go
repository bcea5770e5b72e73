package media

import (
	"strings"
	"testing"
)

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
