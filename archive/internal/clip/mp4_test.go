package clip

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// A download that is resumed after an upgrade has to continue the same file. The sums are those of 0.4.0.
func TestHeadStaysAsReleased(t *testing.T) {
	fill := func(init cmaf.Init, start int64, offsets ...int64) *track {
		init.ID, init.Timescale = 7, 1000
		one := newTrack(must(cmaf.ParseInit(init.Segment())))
		for i, offset := range offsets {
			dts := start + 40*int64(i)
			one.add(found{Sample: cmaf.Sample{DTS: dts, PTS: dts + offset, Duration: 40, Key: i == 0 || !init.Video}, size: 100 + i})
		}
		one.pieces = []piece{{samples: 1, at: start}, {samples: len(offsets) - 1, at: start + 100}}
		return one
	}
	tracks := []*track{
		fill(cmaf.Init{Video: true, Entry: cmaf.VideoEntry("vp09", 64, 36, nil)}, 0, 0, 80, -40, -40, 0),
		fill(cmaf.Init{Language: "pt-BR", Entry: cmaf.Box("Opus")}, 70, 0, 0, 0),
	}
	for size, want := range map[int64]string{
		1000:    "ad4967f52cc9e026",
		5 << 30: "c1e2ebc963012af4",
	} {
		sum := sha256.Sum256(head(tracks, 50*time.Millisecond, 190*time.Millisecond, size))
		if got := fmt.Sprintf("%x", sum[:8]); got != want {
			t.Errorf("the head of %d bytes of media has the sum %s, want %s", size, got, want)
		}
	}
}
