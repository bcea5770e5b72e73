package feed

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq"
)

// When one subscription ends as the next begins, the open group is reset and sent again. A catalog may never have another.
func TestFollowTakesAGroupThatIsSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		w, err := b.Create("catalog", moq.DefaultTrackInfo)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		go func() {
			_ = Source{Broadcast: b}.Follow(t.Context(), "catalog", func(_ uint64, _ int, frame []byte) error {
				got = append(got, string(frame))
				return nil
			})
		}()
		for _, payloads := range [][]string{{}, {"a"}, {"a", "b"}} {
			g, err := w.Group(7)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range payloads {
				if err := g.WriteFrame(moq.Frame{Payload: []byte(p)}); err != nil {
					t.Fatal(err)
				}
			}
			g.Flush()
			synctest.Wait()
			g.Abort(moq.ErrCancelled)
		}
		if !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("got %q, want each frame once", got)
		}
	})
}
