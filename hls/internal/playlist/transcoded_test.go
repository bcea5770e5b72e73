package playlist

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// A player that lacks one codec of a variant refuses all of it, so AC-3 must not cost the video.
func TestAudioThatNeedsATranscoder(t *testing.T) {
	var video, ac3 Variant
	video.Video, video.Codec, video.HLS = true, "avc1.64001e", &hlsindex.Field{Name: "video"}
	ac3.Codec, ac3.HLS = "ac-3", &hlsindex.Field{Name: "audio"}
	aac := Transcoded("aac", catalog.Rendition{Codec: "mp4a.40.2"}, ac3.Rendition)
	for want, variants := range map[string][]Variant{
		`CODECS="avc1.64001e"`:           {video, ac3},
		`CODECS="avc1.64001e,mp4a.40.2"`: {video, ac3, aac},
		`CODECS="ac-3"`:                  {ac3},
		`CODECS="mp4a.40.2"`:             {ac3, aac},
	} {
		if got := string(Index{Variants: variants}.Bytes()); !strings.Contains(got, want) || strings.Count(got, "CODECS") != 1 {
			t.Errorf("want one variant with %s:\n%s", want, got)
		}
	}
}
