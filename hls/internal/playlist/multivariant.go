package playlist

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/hlsindex"
)

// Variant is a rendition with its bitrates.
type Variant struct {
	hlsindex.Rendition
	Peak, Average int // bit/s
}

// Measure returns the variant of a rendition with these segments. The sizes are those of the index, which are the same at every
// server, and a little above those of the parts. The peak is that of runs of at least half the target duration (section 4.1).
func Measure(r hlsindex.Rendition, segments []Segment) Variant {
	type sum struct {
		bytes  int64
		length time.Duration
	}
	rate := func(s sum) int { return int(8 * float64(s.bytes) / max(s.length.Seconds(), 0.001)) }
	v := Variant{Rendition: r, Peak: 1, Average: 1}
	var all, run sum
	for _, s := range segments {
		if s.Next.Previous.Bytes == 0 {
			continue
		}
		all = sum{all.bytes + s.Next.Previous.Bytes, all.length + s.Duration}
		if run = (sum{run.bytes + s.Next.Previous.Bytes, run.length + s.Duration}); run.length >= r.HLS.Target()/2 {
			v.Peak, run = max(v.Peak, rate(run)), sum{}
		}
	}
	v.Average = max(v.Average, rate(all))
	v.Peak = max(v.Peak, v.Average)
	return v
}

// Multivariant writes the playlist that lists the renditions, which are in a folder below it; "" = beside it.
func Multivariant(folder string, variants []Variant) []byte {
	b := []byte("#EXTM3U\n#EXT-X-VERSION:6\n")
	uri := func(v Variant) string { return folder + v.HLS.Name + "/media.m3u8" }
	hasVideo := slices.ContainsFunc(variants, func(v Variant) bool { return v.Video })
	var audio Variant // the most that any takes
	var codecs []string
	for _, v := range variants {
		if v.Video || !hasVideo {
			continue
		}
		standard := "NO"
		if codecs == nil {
			standard = "YES"
		}
		b = fmt.Appendf(b, "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=%q,DEFAULT=%s,AUTOSELECT=YES,CHANNELS=\"%d\",URI=%q\n",
			v.HLS.Name, standard, max(v.Channels, 1), uri(v))
		audio.Peak, audio.Average = max(audio.Peak, v.Peak), max(audio.Average, v.Average)
		if c := codec(v); !slices.Contains(codecs, c) {
			codecs = append(codecs, c)
		}
	}
	for _, v := range variants {
		if v.Video != hasVideo {
			continue
		}
		b = fmt.Appendf(b, "#EXT-X-STREAM-INF:BANDWIDTH=%d,AVERAGE-BANDWIDTH=%d,CODECS=%q",
			v.Peak+audio.Peak, v.Average+audio.Average, strings.Join(append([]string{codec(v)}, codecs...), ","))
		if v.Width > 0 && v.Height > 0 {
			b = fmt.Appendf(b, ",RESOLUTION=%dx%d", v.Width, v.Height)
		}
		if v.FrameRate > 0 {
			b = fmt.Appendf(b, ",FRAME-RATE=%.3f", v.FrameRate)
		}
		if codecs != nil {
			b = append(b, `,AUDIO="audio"`...)
		}
		b = fmt.Appendf(b, "\n%s\n", uri(v))
	}
	return b
}

// codec returns the name that HLS has for a codec of WebCodecs. It comes from a publisher, so only what can be in a name is kept.
func codec(v Variant) string {
	switch v.Codec {
	case "mp3":
		return "mp4a.40.34"
	case "flac":
		return "fLaC"
	}
	return strings.Map(func(r rune) rune {
		if r == '.' || r == '-' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z' {
			return r
		}
		return -1
	}, v.Codec[:min(len(v.Codec), 64)])
}
