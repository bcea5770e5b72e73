package media

import (
	"iter"
	"strings"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
)

// Types of SEI messages, the same in H.264 and H.265.
const seiRegisteredData, seiRecoveryPoint = 4, 6

// seiMessages yields the type and payload of each message in an SEI unit without its header (H.264, section 7.3.2.3).
func seiMessages(body []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		f := fields{b: h264.EmulationPreventionRemove(body)}
		number := func() (n int) {
			for c := 0xFF; c == 0xFF; n += c {
				c = int(f.uint(1))
			}
			return n
		}
		for len(f.b) > 2 {
			if kind := number(); !yield(kind, f.take(number())) {
				return
			}
		}
	}
}

func hasRecoveryPoint(sei []byte) bool {
	for kind := range seiMessages(sei[1:]) {
		if kind == seiRecoveryPoint {
			return true
		}
	}
	return false
}

// captionChannels returns those on which a sample of the track starts captions.
func (t *Track) captionChannels(payload []byte) (found cea608.Channels) {
	hevc := strings.HasPrefix(t.Codec, "hvc1") || strings.HasPrefix(t.Codec, "hev1")
	if !hevc && !strings.HasPrefix(t.Codec, "avc") {
		return found
	}
	for f := (fields{b: payload}); len(f.b) > 4; {
		for kind, message := range seiMessages(seiBody(f.take(int(f.uint(4))), hevc)) {
			if kind == seiRegisteredData {
				found = found.Union(cea608.Detect(message))
			}
		}
	}
	return found
}

// seiBody returns what follows the header of an SEI unit; nil = it is another unit.
func seiBody(unit []byte, hevc bool) []byte {
	switch {
	case len(unit) < 2:
	case !hevc && h264.NALUType(unit[0]&0x1F) == h264.NALUTypeSEI:
		return unit[1:]
	case hevc && (h265.NALUType(unit[0]>>1) == h265.NALUType_PREFIX_SEI_NUT || h265.NALUType(unit[0]>>1) == h265.NALUType_SUFFIX_SEI_NUT):
		return unit[2:]
	}
	return nil
}
