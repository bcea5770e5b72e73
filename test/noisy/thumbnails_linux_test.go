//go:build e2e

package noisy

import (
	"bytes"
	"context"
	"fmt"
	"image/jpeg"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// thumbnailSettings make the queue the same on all machines, and let all streams have thumbnails whatever the kernel.
const thumbnailSettings = "transcode.thumbnails.queue = 8\ntranscode.thumbnails.broadcasts = 'all'"

// thumbnailURL returns that of the stream's own broadcast, or with a suffix such as "/1", of one below it.
func (s *stream) thumbnailURL(suffix string) string {
	return strings.NewReplacer(apitypes.TokenPlaceholder, s.viewerToken, "/thumbnail.jpg", suffix+"/thumbnail.jpg").Replace(s.Thumbnail)
}

// crowdThumbnails keeps asking for the thumbnails of more broadcasts than the transcoder's queue holds. They never send their
// catalogs, so each stays in the queue for as long as it can.
func crowdThumbnails(t *testing.T, r *round) {
	s, broadcasts := r.greedy.addStream(t, "wall"), r.between(12, 24)
	t.Logf("%d broadcasts", broadcasts)
	publisher, err := s.connect(t, lite.RolePublisher)
	must(t, err)
	for i := range broadcasts {
		suffix, b := fmt.Sprint("/", i), moq.NewBroadcast(publisher.Cache(), nil)
		_, err := b.Create(catalog.HangTrack, moq.DefaultTrackInfo)
		must(t, err)
		publisher.Publish(s.Namespace+suffix, b)
		background(t, func(ctx context.Context) {
			for range timing.Ticks(ctx, 500*time.Millisecond) {
				_, err := getOK(ctx, http.DefaultClient, s.thumbnailURL(suffix))
				r.hear(err)
			}
		})
	}
}

// expectThumbnail checks that the first request for a stream's thumbnail gets a JPEG.
func (s *stream) expectThumbnail(t *testing.T) {
	t.Helper()
	file, err := getOK(t.Context(), http.DefaultClient, s.thumbnailURL(""))
	must(t, err)
	_, err = jpeg.Decode(bytes.NewReader(file))
	must(t, err)
}
