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
	// Decodable says that the player decodes this audio, although most need a transcoder for it.
	Decodable bool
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
	// AlwaysFallback lists the fallback pathway even without video. That is only for players that ask, because GStreamer
	// passes over a variant only if it has seen its URI. It would change to the source's audio, and fail at the new codec.
	AlwaysFallback bool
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
	b, audio := x.appendAudio(b, variants, "audio")
	b = appendCaptions(b, variants)
	streams := streamsOf(variants, audio)
	if fallback, ok := withSourceAudio(variants, x.Variants); ok && (hasVideo(variants) || x.AlwaysFallback) {
		b, audio = x.appendAudio(b, fallback, fallbackPathway)
		streams = withFallback(streams, streamsOf(fallback, audio))
	}
	for _, s := range streams {
		b = x.appendStream(b, s)
	}
	return b
}

// audioGroup is what variants say about the audio renditions beside their video.
type audioGroup struct {
	id            string
	codecs        []string
	peak, average int // the most that any rendition takes
}

func (x Index) uri(v Variant) string { return x.Folder + v.folder() + "/" + x.File }

func hasVideo(variants []Variant) bool {
	return slices.ContainsFunc(variants, func(v Variant) bool { return v.Video })
}

// appendAudio declares a group of the audio renditions. Without video they are variants instead, and it is empty.
func (x Index) appendAudio(b []byte, variants []Variant, id string) ([]byte, audioGroup) {
	group := audioGroup{id: id}
	for _, v := range variants {
		if v.Video || !hasVideo(variants) {
			continue
		}
		standard := "NO"
		if group.codecs == nil {
			standard = "YES"
		}
		b = fmt.Appendf(b, "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=%q,NAME=%q,LANGUAGE=%q,DEFAULT=%s,AUTOSELECT=YES,CHANNELS=\"%d\",URI=%q\n",
			id, v.HLS.Name, language(v), standard, max(v.Channels, 1), x.uri(v))
		group.peak, group.average = max(group.peak, v.Peak), max(group.average, v.Average)
		if c := codec(v); !slices.Contains(group.codecs, c) {
			group.codecs = append(group.codecs, c)
		}
	}
	return b, group
}

// stream is an EXT-X-STREAM-INF tag.
type stream struct {
	Variant   // the video or, if there is none, the audio
	audio     audioGroup
	bandwidth int
	score     int    // 0 = none
	pathway   string // "" = the default one
}

func streamsOf(variants []Variant, audio audioGroup) (all []stream) {
	for _, v := range variants {
		if v.Video == hasVideo(variants) {
			all = append(all, stream{Variant: v, audio: audio, bandwidth: v.Peak + audio.peak})
		}
	}
	return all
}

func (x Index) appendStream(b []byte, s stream) []byte {
	v := s.Variant
	b = fmt.Appendf(b, "#EXT-X-STREAM-INF:BANDWIDTH=%d,AVERAGE-BANDWIDTH=%d,CODECS=%q",
		s.bandwidth, v.Average+s.audio.average, strings.Join(append([]string{codec(v)}, s.audio.codecs...), ","))
	if v.Width > 0 && v.Height > 0 {
		b = fmt.Appendf(b, ",RESOLUTION=%dx%d", v.Width, v.Height)
	}
	if v.FrameRate > 0 {
		b = fmt.Appendf(b, ",FRAME-RATE=%.3f", v.FrameRate)
	}
	if v.Video {
		b = append(append(b, ",VIDEO-RANGE="...), videoRange(v)...)
	}
	if s.audio.codecs != nil {
		b = fmt.Appendf(b, ",AUDIO=%q", s.audio.id)
	}
	if v.Captions != (cea608.Channels{}) { // otherwise not NONE, since captions may begin later
		b = append(b, `,CLOSED-CAPTIONS="cc"`...)
	}
	if s.pathway != "" {
		b = fmt.Appendf(b, ",PATHWAY-ID=%q", s.pathway)
	}
	if s.score > 0 {
		b = fmt.Appendf(b, ",SCORE=%d", s.score)
	}
	return fmt.Appendf(b, "\n%s\n", x.uri(v))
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
	case "mp2": // the audio object types of ISO/IEC 14496-3 tell the layers apart, which mp4a.69 and mp4a.6B do not
		return "mp4a.40.33"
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
