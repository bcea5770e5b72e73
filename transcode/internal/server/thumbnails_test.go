package server

import (
	"testing"

	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

func TestOnlyAnIsolatedFFmpegGetsAllBroadcasts(t *testing.T) {
	full := sandbox.Policy{Mechanisms: sandbox.All}
	for _, c := range []struct {
		mode, want ThumbnailMode
		policy     sandbox.Policy
	}{
		{thumbnailsAuto, thumbnailsAll, full},
		{thumbnailsAuto, thumbnailsAll, full.Without(sandbox.Nice)},
		{thumbnailsAuto, thumbnailsTranscoded, full.Without(sandbox.Landlock)},
		{thumbnailsAll, thumbnailsAll, sandbox.Policy{}},
		{thumbnailsNone, thumbnailsNone, full},
	} {
		if got := c.mode.within(c.policy); got != c.want {
			t.Errorf("%s with %v = %s, want %s", c.mode, c.policy.Mechanisms, got, c.want)
		}
	}
}
