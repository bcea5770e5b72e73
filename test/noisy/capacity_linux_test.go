//go:build e2e

package noisy

import (
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestEightStreams runs what the manual promises for 1 GiB: eight recorded streams of 8 Mbit/s, each with an HLS viewer and
// two MoQ viewers. The short form lasts until every cache is full, and the long form for ten minutes.
func TestEightStreams(t *testing.T) {
	groups := int64(17)
	if testtool.Long {
		groups = 300
	}
	video := encodeClip(t, 8_000_000)
	s := startServer(t, "")
	a := s.addAccount(t, "studio")
	var shows []*show
	for i := range 8 {
		shows = append(shows, startShow(t, a, fmt.Sprint("cam", i), video))
	}
	for _, show := range shows {
		show.addViewers(t, 2)
	}
	for _, show := range shows {
		show.awaitGroups(t, groups)
	}
	for _, show := range shows {
		if bitrate := show.expectComplete(t); bitrate < 7.8 {
			t.Errorf("%s has only %.1f Mbit/s", show.Namespace, bitrate)
		}
	}
	if found := s.shortages(t); len(found) > 0 {
		t.Errorf("something has run out: %+v", found)
	}
	for _, gauge := range [][2]string{{"relay", "cache_bytes"}, {"ingest", "memory_bytes"}, {"hls", "memory_bytes"}} {
		t.Logf("%s %s: %.0f MiB", gauge[0], gauge[1], s.metric(t, gauge[0], "moqmesh_"+gauge[0]+"_"+gauge[1]+" ")/mib)
	}
}
