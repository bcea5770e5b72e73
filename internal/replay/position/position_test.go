package position

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	date := time.Date(2026, 12, 29, 18, 30, 0, 0, time.UTC)
	for text, want := range map[string]Position{
		"90": {Offset: 90 * time.Second}, " 1m30s ": {Offset: 90 * time.Second}, "1:30": {Offset: 90 * time.Second}, "0": {},
		"1:00:00.25": {Offset: time.Hour + 250*time.Millisecond}, "-5m": {Offset: 5 * time.Minute, FromEnd: true},
		"2026-12-29T18:30:00Z": {Date: date}, "2026-12-29 18:30": {Date: date}, "2026-12-29T19:30:00+01:00": {Date: date}, "2026-12-29T19:30:00 01:00": {Date: date},
	} {
		if got, err := Parse(text); err != nil || !got.Set || got.Offset != want.Offset || got.FromEnd != want.FromEnd || !got.Date.Equal(want.Date) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"noon", "--5", "NaN", "1e3", "1:2:3:4", "1:", "99999999999999999999", "0001-01-01T00:00:00Z"} {
		if got, err := Parse(text); err == nil {
			t.Errorf("%q: %+v", text, got)
		}
	}
}

func TestRangeSurvivesItsSegment(t *testing.T) {
	forms := []string{"", "0", "1:30.25", "-5m", "2026-12-29T18:30:00.5Z"}
	for _, from := range forms {
		for _, to := range forms {
			var want Range
			want.From, _ = Parse(from)
			want.To, _ = Parse(to)
			if run, got, ok := ParseSegment(want.Segment("r_1")); !ok || run != "r_1" || got != want {
				t.Errorf("%q to %q: %q, %+v, %t", from, to, run, got, ok)
			}
		}
	}
	if id, got, ok := ParseTimelineSegment(Range{}.TimelineSegment("t")); !ok || id != "t" || got != (Range{}) {
		t.Errorf("a whole timeline: %q, %+v, %t", id, got, ok)
	}
	for _, segment := range []string{"r...timeline", "...clip", "r.hang", "*", "r.s1.s2.hang", "r.x1..clip", "r.s-1..clip", "r.s..clip", "r.s9000000000000000000..clip"} {
		if _, got, ok := ParseSegment(segment); ok {
			t.Errorf("%q: %+v", segment, got)
		}
	}
}
