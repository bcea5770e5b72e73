package media

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// Video and audio are subscribed to apart, so a group can begin between the two subscriptions.
func TestRecorderTakesOverWithSound(t *testing.T) {
	const frameMs, groupMs, standbyFrom, standbyTo = 20, 1000, 5000, 8000
	inits := map[string]*cmaf.Init{
		"video": {ID: 1, Timescale: 48000, Video: true, Entry: cmaf.VideoEntry("vp09", 64, 36, cmaf.Box("vpcC", []byte{1, 11: 0}))},
		"audio": {ID: 1, Timescale: 48000, Entry: cmaf.Box("Opus", make([]byte, 28), cmaf.Box("dOps", []byte{1: 2, 10: 0}))},
	}
	segments := map[string][]byte{"video": inits["video"].Segment(), "audio": inits["audio"].Segment()}
	for name, tc := range map[string]struct{ soundFrom, wantFrom int }{
		"in the same group":      {5000, 5000},
		"a group earlier":        {4000, 5000},
		"a group later":          {6000, 6000},
		"a frame before the key": {5980, 6000},
		"within the group":       {5500, 5000},
		"two groups later":       {7000, 5000},
	} {
		for _, order := range [][]string{{"video", "audio"}, {"audio", "video"}} {
			t.Run(name+", "+order[0]+" arrives first", func(t *testing.T) {
				must := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				var out bytes.Buffer
				r, err := NewRecorder(&out, segments)
				must(err)
				label := func(track string, ms int) []byte { return fmt.Appendf([]byte{0xf8}, "%s %d;", track, ms) }
				send := func(track string, from, to int) {
					for ms := from; ms < to; ms += frameMs {
						at := int64(48 * ms)
						s := cmaf.Sample{DTS: at, PTS: at, Duration: 48 * frameMs, Key: track == "audio" || ms%groupMs == 0, Payload: label(track, ms)}
						must(r.Add(time.Time{}, track, cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{s})))
					}
				}
				send("video", 0, groupMs)
				send("audio", 0, groupMs)

				r.Replace()
				must(r.Change(segments))
				from := map[string]int{"video": standbyFrom, "audio": tc.soundFrom}
				for _, track := range order {
					send(track, from[track], standbyTo)
				}
				must(r.Flush())

				for track, first := range map[string]int{"video": tc.wantFrom, "audio": max(tc.wantFrom, tc.soundFrom)} {
					var got []int
					for ms := groupMs; ms < standbyTo; ms += frameMs {
						if bytes.Contains(out.Bytes(), label(track, ms)) {
							got = append(got, ms)
						}
					}
					if want := (standbyTo - first) / frameMs; len(got) != want || slices.Min(got) != first {
						t.Errorf("the standby's %s has %d frames from %v ms, want %d from %d ms", track, len(got), got[:min(1, len(got))], want, first)
					}
				}
			})
		}
	}
}
