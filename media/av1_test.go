package media

import (
	"bytes"
	"testing"
)

// TestAV1SequenceHeaders: those with a display delay or a decoder model are understood, and published unchanged.
func TestAV1SequenceHeaders(t *testing.T) {
	model := collect(t, load(t, ffmpeg(t, inputs+"-an -frames:v 1 -s 320x240 -c:v libaom-av1 -cpu-used 8 -b:v 100k -aom-params timing-info=model a.mp4"), "a.mp4"))
	for name, header := range map[string][]byte{
		"SVT-AV1": []byte("\x0a\x0b\x02\x00\x00\x05\x61\xe7\xfd\xe3\x57\xcc\x02"),
		"libaom":  model.tracks[0].Description[av1CFields:],
	} {
		s := NewLive(discard{}).Add()
		s.SetVideo(AV1)
		units, err := AV1.Split(header)
		if err == nil {
			err = s.WriteVideo(0, 0, units)
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := s.track; got.Codec != "av01.0.00M.08" || got.Width != 320 || got.Height != 240 {
			t.Errorf("%s: %s at %dx%d, want av01.0.00M.08 at 320x240", name, got.Codec, got.Width, got.Height)
		}
		var out bytes.Buffer
		if _, err := NewRecorder(&out, map[string][]byte{"video": s.track.Init}); err != nil || !bytes.Contains(out.Bytes(), header) {
			t.Errorf("%s: %v, want the header in a recording", name, err)
		}
	}
}
