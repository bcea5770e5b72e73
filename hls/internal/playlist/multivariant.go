package playlist

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Variant is a rendition with its bitrates.
type Variant struct {
	hlsindex.Rendition
	Peak, Average int // bit/s
	// Transcoded is its name if a transcoder makes it of the rendition in HLS; "" = it is that rendition.
	Transcoded string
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

// Compare orders renditions as their source has them, video first. The first audio rendition is the default.
func Compare(a, b hlsindex.Rendition) int {
	switch {
	case a.Video == b.Video: // "audio2" comes before "audio10"
		return cmp.Or(cmp.Compare(len(a.HLS.Name), len(b.HLS.Name)), cmp.Compare(a.HLS.Name, b.HLS.Name))
	case a.Video:
		return -1
	}
	return 1
}

// Index is a multivariant playlist.
type Index struct {
	Folder      string // that has the folders of the renditions, with a slash; "" = they are beside the playlist
	File        string // of their media playlists
	Variants    []Variant
	Independent bool          // all segments begin with a key frame
	Start       time.Duration // before the end, where players are to start; 0 = where they like
}

// Bytes writes the playlist.
func (x Index) Bytes() []byte {
	b := []byte("#EXTM3U\n#EXT-X-VERSION:6\n")
	if x.Independent {
		b = append(b, "#EXT-X-INDEPENDENT-SEGMENTS\n"...)
	}
	if x.Start > 0 {
		b = fmt.Appendf(b, "#EXT-X-START:TIME-OFFSET=-%.3f\n", x.Start.Seconds())
	}
	variants := arrange(x.Variants)
	uri := func(v Variant) string { return x.Folder + v.folder() + "/" + x.File }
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
		b = fmt.Appendf(b, "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=%q,LANGUAGE=%q,DEFAULT=%s,AUTOSELECT=YES,CHANNELS=\"%d\",URI=%q\n",
			v.HLS.Name, language(v), standard, max(v.Channels, 1), uri(v))
		audio.Peak, audio.Average = max(audio.Peak, v.Peak), max(audio.Average, v.Average)
		if c := codec(v); !slices.Contains(codecs, c) {
			codecs = append(codecs, c)
		}
	}
	b = appendCaptions(b, variants)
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
		if v.Video {
			b = append(append(b, ",VIDEO-RANGE="...), videoRange(v)...)
		}
		if codecs != nil {
			b = append(b, `,AUDIO="audio"`...)
		}
		if v.Captions != (cea608.Channels{}) { // otherwise not NONE, since captions may begin later
			b = append(b, `,CLOSED-CAPTIONS="cc"`...)
		}
		b = fmt.Appendf(b, "\n%s\n", uri(v))
	}
	return b
}

// appendCaptions declares the channels of all variants. Those that a player may select by itself must differ in their language
// (section 4.4.6.1.1).
func appendCaptions(b []byte, variants []Variant) []byte {
	var channels cea608.Channels
	for _, v := range variants {
		channels = channels.Union(v.Captions)
	}
	seen := make(map[string]bool)
	for name, tag := range channels.All() {
		automatic := "YES"
		if tag = cmp.Or(sanitise(tag), cea608.Undetermined); seen[tag] {
			automatic = "NO"
		}
		seen[tag] = true
		b = fmt.Appendf(b, "#EXT-X-MEDIA:TYPE=CLOSED-CAPTIONS,GROUP-ID=\"cc\",NAME=%q,LANGUAGE=%q,AUTOSELECT=%s,INSTREAM-ID=%q\n", name, tag, automatic, name)
	}
	return b
}

// language returns the language tag of a rendition, which A8.10 requires.
func language(v Variant) string {
	if init, err := cmaf.ParseInit(v.Init); err == nil && init.Language != "" {
		return sanitise(init.Language)
	}
	return "und"
}

// videoRange names the transfer function of a rendition (section 4.4.6.2).
func videoRange(v Variant) string {
	switch init, err := cmaf.ParseInit(v.Init); {
	case err == nil && init.Transfer == cmaf.TransferPQ:
		return "PQ"
	case err == nil && init.Transfer == cmaf.TransferHLG:
		return "HLG"
	}
	return "SDR"
}

// codec returns the name that HLS has for a codec of WebCodecs.
func codec(v Variant) string {
	switch v.Codec {
	case "mp3":
		return "mp4a.40.34"
	case "flac":
		return "fLaC"
	}
	return sanitise(v.Codec)
}

// sanitise keeps only what can be in a codec string or a language tag, since these come from a publisher.
func sanitise(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '.' || r == '-' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z' {
			return r
		}
		return -1
	}, text[:min(len(text), 64)])
}
