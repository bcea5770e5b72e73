package server

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

// A third-party publisher changes the codec of a track after 3 s, and changes it back after 5.
func TestReplayListsEachFormatOfATrack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "p", "a")
		catalogs, _ := r.watch(r.replay(replay.Path("cam", "a")), "catalog.json")
		change := func(version uint64, codec string) {
			doc := fmt.Appendf(nil, `{"run":"a","video":{"renditions":{"data":{"codec":%q}}}}`, codec)
			check(t, p.catalog.WriteGroup(version, moq.Frame{Payload: doc}))
			time.Sleep(100 * time.Millisecond)
		}
		p.send(3 * time.Second)
		change(1, "y")
		p.send(2 * time.Second)
		change(2, "x")
		p.send(3 * time.Second)

		const want = `"rendition":{"codec":"x"},"startMs":0,` +
			`"earlier":[{"rendition":{"codec":"x"},"endMs":3000,"endGroup":3},{"rendition":{"codec":"y"},"endMs":5000,"endGroup":5}]`
		if all := catalogs(); !strings.Contains(string(all[len(all)-1].Payload), want) {
			t.Errorf("the catalog is %s, want %s", all[len(all)-1].Payload, want)
		}
	})
}
