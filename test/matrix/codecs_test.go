//go:build e2e

package matrix

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// audioCodec says how ffmpeg encodes the show's audio.
type audioCodec struct {
	options string        // with the container
	priming time.Duration // what the encoder puts before its input
}

// audioCodecs are named as in catalogs.
var audioCodecs = map[string]audioCodec{
	aacCodec: {"-ar 48000 -b:a 32k -c:a aac -aac_coder fast -f mpegts", 1024 * time.Second / 48000},
	"opus":   {"-ar 48000 -b:a 32k -c:a libopus -ac 2 -compression_level 0 -f mpegts", 312 * time.Second / 48000},
	"ac-3":   {"-ar 48000 -b:a 64k -c:a ac3 -f mpegts", 256 * time.Second / 48000},
	"mp2":    {"-ar 48000 -b:a 64k -c:a mp2 -f mpegts", 481 * time.Second / 48000},
	"ulaw":   {"-af asetnsamples=160 -c:a pcm_mulaw -f mov -movflags empty_moov -frag_duration 1000000", 0},
}

const (
	aacCodec = "mp4a.40.2"
	// hlg is H.265 with 10 bits in HLG, and a key frame for each keyInterval.
	hlg = "-c:v libx265 -pix_fmt yuv420p10le -preset ultrafast -color_primaries bt2020 -colorspace bt2020nc -color_trc arib-std-b67 " +
		"-x265-params log-level=none:ctu=16:keyint=25:scenecut=0:open-gop=0:pools=none:frame-threads=1"
)

// inCodecs returns a steady show with other video options than regular, or other audio.
func inCodecs(name, video, audio string) event {
	return event{name: name, audio: audio, script: func(s studio) []take { return []take{s.record(primary, video).between(0, showTime)} }}
}

func wayNamed(name string) way {
	return ways[slices.IndexFunc(ways, func(w way) bool { return w.name == name })]
}

func eventNamed(name string) event {
	return events[slices.IndexFunc(events, func(e event) bool { return e.name == name })]
}

// TestCodecs is the short form of TestTranscoded: one round, with codecs that need a worker, and still pictures.
// Clips have the source's tracks.
func TestCodecs(t *testing.T) {
	all := []*broadcast{
		newTranscoded(t, wayNamed("pipe"), inCodecs("Opus", regular, "opus")),
		newTranscoded(t, wayNamed("SRT"), inCodecs("AC-3", regular, "ac-3")),
		newTranscoded(t, wayNamed("RTMP"), inCodecs("G711", regular, "ulaw")),
		newTranscoded(t, wayNamed("pipe"), inCodecs("HLG and MP2", hlg, "mp2")),
		newTranscoded(t, wayNamed("RTMP"), eventNamed("still pictures")),
	}
	for _, b := range all {
		b.busyMachine = !testtool.Long
	}
	play(t, all, append(slices.Clone(transcodedReaders), reader{output: clip, name: "ffmpeg", read: readClip}))
}

// codec returns that of the take's video or audio, as catalogs name it; "" = it has none.
func (k take) codec(video bool) string {
	if i := slices.IndexFunc(k, func(p packet) bool { return p.video == video }); i >= 0 {
		return k[i].codec
	}
	return ""
}

func (k take) isHEVC() bool { return strings.HasPrefix(k.codec(true), "hvc1") }

// getsAAC reports whether a worker makes AAC of the broadcast's audio.
func (b *broadcast) getsAAC() bool {
	codec := b.takes[0].codec(false)
	return b.transcoded && codec != "" && codec != aacCodec
}
