package live

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// The archive's spans replace all of a stream's, so the listed segments of earlier spans must keep their places too.
func TestArchiveMustAgreeOnEarlierSpans(t *testing.T) {
	span := func(number int, source string, first uint64) timeline.Span {
		starts := map[string]timeline.Start{"video": {First: first, Offset: int64(number)}}
		return timeline.Span{Number: number, Source: source, HLS: &timeline.Numbering{Starts: starts}}
	}
	st := &Stream{spans: []timeline.Span{span(1, "b", 7), span(2, "a", 15)}}
	for name, tc := range map[string]struct {
		earlier timeline.Span
		taken   bool
	}{
		"the same":         {span(1, "b", 7), true},
		"one that we lack": {span(0, "a", 1), true},
		"another start":    {span(1, "b", 11), false},
		"another run":      {span(1, "c", 7), false},
	} {
		spans, _ := st.reconcileLocked([]timeline.Span{tc.earlier, span(2, "a", 15), span(3, "b", 16)})
		if taken := spans != nil; taken != tc.taken {
			t.Errorf("%s: taken %t, want %t", name, taken, tc.taken)
		}
	}
}
