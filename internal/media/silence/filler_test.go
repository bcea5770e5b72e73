package silence

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// Holes of any size, also in the duration of a sample, leave each packet at its time when all are laid end to end.
func TestFillerKeepsAudioInStep(t *testing.T) {
	for _, hole := range []int64{0, 1, 7, 20, 29, 51, 9600} {
		var f Filler
		f.Use(&cmaf.Init{Entry: cmaf.Box("Opus")}, 1000, time.Minute)
		var laid int64
		for n := range int64(200) {
			at := n * (20 + hole)
			fill, ok := f.Fill(at)
			laid += 20 * int64(len(slices.Collect(fill)))
			s := f.Place(cmaf.Sample{DTS: at, Duration: uint32(20 + hole), Payload: []byte{0xf8}})
			if !ok || max(laid-at, at-laid) > 30 || s.DTS != min(laid, at) || s.Duration != 20 {
				t.Fatalf("with holes of %d ms, the packet of %d plays at %d: %+v", hole, at, laid, s)
			}
			laid += 20
		}
		if _, ok := f.Fill(laid + 61_000); ok {
			t.Error("a hole beyond the limit is filled")
		}
	}
}
