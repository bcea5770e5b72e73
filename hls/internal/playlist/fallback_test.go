package playlist

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
)

func sourceVariant(name, codec string, peak int) (v Variant) {
	v.Video, v.Codec, v.HLS = name == "video", codec, &hlsindex.Field{Name: name}
	v.Peak, v.Average = peak, peak
	return v
}

func aacOf(original Variant) Variant {
	return Transcoded("aac-"+original.HLS.Name, catalog.Rendition{Codec: "mp4a.40.2", Bitrate: 128_000}, original.Rendition)
}

// tags returns the attributes of each tag with a name in a playlist.
func tags(text, name string) (all []map[string]string) {
	for line := range strings.Lines(text) {
		if list, ok := strings.CutPrefix(strings.TrimSpace(line), name+":"); ok {
			all = append(all, hlscheck.Attributes(list))
		}
	}
	return all
}

// Chromium's own player takes the first variant in the order of BANDWIDTH and SCORE, or the last one that fits.
func TestFallbackIsNeverTheBestVariant(t *testing.T) {
	video := sourceVariant("video", "avc1.64001e", 2_000_000)
	step := Transcoded("144p", catalog.Rendition{Codec: "avc1.64000c", Bitrate: 150_000, Width: 256, Height: 144}, video.Rendition)
	opus, flac := sourceVariant("audio", "opus", 64_000), sourceVariant("audio", "flac", 700_000)
	for name, tc := range map[string]struct {
		variants  []Variant
		fallbacks int
	}{
		"one video":   {[]Variant{video, opus, aacOf(opus)}, 1},
		"two videos":  {[]Variant{video, step, opus, aacOf(opus)}, 2},
		"FLAC":        {[]Variant{video, step, flac, aacOf(flac)}, 2},
		"audio only":  {[]Variant{opus, aacOf(opus)}, 1},
		"without AAC": {[]Variant{video, step, opus}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			text := string(Index{Variants: tc.variants, AlwaysFallback: name == "audio only"}.Bytes())
			all := tags(text, "#EXT-X-STREAM-INF")
			if n := strings.Count(text, `PATHWAY-ID="fallback"`); n != tc.fallbacks || all[0]["PATHWAY-ID"] != "" {
				t.Fatalf("want %d variants in the fallback, after the others:\n%s", tc.fallbacks, text)
			}
			order := func(a, b map[string]string, attribute string) int {
				x, _ := strconv.Atoi(a[attribute])
				y, _ := strconv.Atoi(b[attribute])
				return cmp.Compare(x, y)
			}
			slices.SortFunc(all, func(a, b map[string]string) int { return cmp.Or(order(a, b, "BANDWIDTH"), order(a, b, "SCORE")) })
			for i, v := range all {
				if v["PATHWAY-ID"] == "" {
					continue
				}
				if i == 0 || i == len(all)-1 || strings.Contains(v["CODECS"], "mp4a") {
					t.Fatalf("%v is at an end, or has AAC:\n%s", v, text)
				}
				next := all[i+1]
				if next["BANDWIDTH"] != v["BANDWIDTH"] || next["RESOLUTION"] != v["RESOLUTION"] || order(v, next, "SCORE") == 0 {
					t.Errorf("%v can be the last that fits:\n%s", v, text)
				}
			}
		})
	}
}

// GStreamer would choose the variant with Opus, since that has a URI of its own.
func TestNoFallbackWithoutVideo(t *testing.T) {
	opus := sourceVariant("audio", "opus", 64_000)
	if text := string(Index{Variants: []Variant{opus, aacOf(opus)}}.Bytes()); strings.Contains(text, "opus") {
		t.Errorf("want only AAC:\n%s", text)
	}
}

// Groups of audio must have the same members, also if players cannot decode one of the originals.
func TestFallbackHasEveryAudioRendition(t *testing.T) {
	opus, ac3 := sourceVariant("audio", "opus", 64_000), sourceVariant("audio2", "ac-3", 384_000)
	variants := []Variant{sourceVariant("video", "avc1.64001e", 2_000_000), opus, ac3, aacOf(opus), aacOf(ac3)}
	var got []string
	for _, a := range tags(string(Index{File: "m", Variants: variants}.Bytes()), "#EXT-X-MEDIA") {
		got = append(got, a["GROUP-ID"]+":"+a["NAME"]+":"+a["URI"])
	}
	want := []string{"audio:audio:aac-audio/m", "audio:audio2:aac-audio2/m", "fallback:audio:audio/m", "fallback:audio2:aac-audio2/m"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
