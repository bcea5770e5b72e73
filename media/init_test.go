package media

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"testing"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// HLS servers and standbys of different releases have to agree on each init segment. The sums are those of 0.4.0.
func TestInitsStayAsReleased(t *testing.T) {
	unhex := func(s string) []byte {
		b, err := hex.DecodeString(s)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	described := func(track *Track, err error) *Track {
		if err != nil {
			t.Fatal(err)
		}
		return track
	}
	video := func(c codecs.Codec) *Track { return described(newTrack(LiveClock, c)) }
	h264 := &codecs.H264{SPS: testSPS, PPS: testPPS}
	hdr := &codecs.H265{
		VPS: unhex("40010c01ffff2408000003009d08000003000078959809"), PPS: unhex("4401c172b42240"),
		SPS: unhex("4201012408000003009d08000003000078b0102049365959a4932bc05a848804820000030002000003001410"),
	}
	turned := video(h264)
	turned.setPixelAspect(Ratio{4, 3})
	turned.orient(append(make([]byte, 40), unhex("000000000001000000000000ffff000000000000000000000000000000000000400000000000000000000000")...))
	vp9 := video(&codecs.VP9{Width: 128, Height: 72, Profile: 2, BitDepth: 10, ChromaSubsampling: 1})
	vp9.setColour(Colour{9, 18, 9, true})
	format, err := aacFormat([]byte{0x11, 0x90})
	if err != nil {
		t.Fatal(err)
	}
	aac := described(format.track(48_000))
	aac.setLanguage("ger")
	var recording bytes.Buffer
	if _, err := NewRecorder(&recording, map[string][]byte{"video": turned.Init, "audio": aac.Init}); err != nil {
		t.Fatal(err)
	}
	repackaged := func(track *Track, language string) []byte {
		init, err := cmaf.ParseInit(track.Init)
		if err != nil {
			t.Fatal(err)
		}
		init.Language, init.Note = language, []byte("note")
		return init.Segment()
	}
	for name, tc := range map[string]struct {
		init []byte
		want string
	}{
		"H.264":            {video(h264).Init, "52c4ccdf57e3fc06"},
		"H.265":            {video(hdr).Init, "5c1680d1ad7e3a35"},
		"AV1":              {video(&codecs.AV1{SequenceHeader: unhex("084000000337f8e6d7cb42440242")}).Init, "bc902bddadbd3e36"},
		"VP9":              {vp9.Init, "e9491c80b54f4048"},
		"AAC":              {aac.Init, "dd69e4537fb59f92"},
		"turned":           {turned.Init, "585d631b3ab985dd"},
		"recording":        {recording.Bytes(), "6c1a66dee76e50b9"},
		"repackaged video": {repackaged(turned, ""), "187f9b3f3caabad2"},
		"repackaged audio": {repackaged(aac, "pt-BR"), "c8a017b281eeb88b"},
	} {
		if sum := sha256.Sum256(tc.init); hex.EncodeToString(sum[:8]) != tc.want {
			t.Errorf("%s: the sum is %x, want %s, of\n%x", name, sum[:8], tc.want, tc.init)
		}
	}
}
