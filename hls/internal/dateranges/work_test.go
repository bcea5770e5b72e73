package dateranges

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/scte35"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

func listOf(all []*Event) []Span { return []Span{{timeline.First("", "run", "run"), all}} }

// A publisher chooses the dates of its records, so it can put all that a book holds into a few seconds.
func TestEqualEventsAreNotComparedInPairs(t *testing.T) {
	var all []*Event
	for i := range 3000 {
		all = append(all, &Event{key: fmt.Sprint(i), dated: true, date: int64(i), attributes: `CLASS="a"`})
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	tags, _ := List(listOf(all))
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / uint64(len(all)); len(tags) != len(all) || each > 10_000 {
		t.Errorf("%d tags, for %d bytes each", len(tags), each)
	}
}

// Each cue that ends a break is compared with all that are open, so those are bounded.
func TestOldestOfTooManyBreaksIsForgotten(t *testing.T) {
	for outs, paired := range map[int]bool{256: true, 257: false} {
		var all []*Event
		add := func(kind scte35.Kind, which splice) {
			e := &Event{key: fmt.Sprint(len(all)), dated: true, date: int64(len(all)), section: "0x00"}
			e.signals = []signal{{splice: which, kind: kind}}
			all = append(all, e)
		}
		first := splice{hasID: true, insert: true}
		add(scte35.Out, first)
		for id := range outs - 1 {
			add(scte35.Out, splice{hasID: true, id: uint32(id)})
		}
		add(scte35.In, first)
		tags, _ := List(listOf(all))
		id, _, _ := strings.Cut(tags[0].Attributes, ",")
		if got := strings.HasPrefix(tags[outs].Attributes, id); got != paired {
			t.Errorf("of %d breaks, the first is ended: %t", outs, got)
		}
	}
}
