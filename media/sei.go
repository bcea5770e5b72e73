package media

import (
	"strings"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/media/sei"
)

func hasRecoveryPoint(unit []byte) bool {
	for kind := range sei.Messages(unit, false) {
		if kind == sei.RecoveryPoint {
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
	for kind, message := range sei.InFrame(payload, 4, hevc) {
		if kind == sei.RegisteredData {
			found = found.Union(cea608.Detect(message))
		}
	}
	return found
}
