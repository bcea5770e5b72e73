package recorded

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// spanWith returns a span whose run has the video segments from first to last. Segment n lasts from second n to the next.
func spanWith(s timeline.Span, first, last uint64) Span {
	r := Rendition{Rendition: hlsindex.Rendition{Track: hlsindex.Track{Video: true}, HLS: &hlsindex.Field{Name: "video", Duration: 2000}}, Ended: !s.Open}
	for n := first; n <= last; n++ {
		at := int64(n) * 1000
		g := playlist.Segment{Record: &hlsindex.Record{Sequence: n, Timescale: 1000, DTS: at, Date: at}, File: playlist.File{Sequence: n}}
		g.Folder.Run = s.Run
		r.Segments = append(r.Segments, g.Until(&hlsindex.Record{Previous: hlsindex.Summary{End: at + 1000, Frames: 1}}))
	}
	return Span{Span: s, Renditions: []Rendition{r}}
}

func TestGrowingPlaylistWithSegmentsMissing(t *testing.T) {
	first := timeline.Span{Run: "a", HLS: &timeline.Numbering{Ends: map[string]timeline.End{"video": {Last: 2}}}}
	next := func(sequence int64) timeline.Span {
		starts := map[string]timeline.Start{"video": {First: 5, Offset: sequence - 5}}
		return timeline.Span{Run: "b", Number: 1, From: 5 * time.Second, Open: true, HLS: &timeline.Numbering{Starts: starts}}
	}
	for _, c := range []struct {
		name string
		next Span
		want string
	}{
		{"none", spanWith(next(3), 5, 6), "1:a 2:a 3:b 4:b"},
		{"the first of a span", spanWith(next(3), 7, 8), "1:a 2:a 3:gap 4:gap 5:b 6:b"},
		{"a run in between", spanWith(next(9), 5, 6), "9:b 10:b"},
	} {
		var got []string
		for _, g := range Growing([]Span{spanWith(first, 1, 2), c.next}, "video").Segments {
			what := g.Folder.Run
			if g.Missing {
				what = "gap"
			}
			got = append(got, fmt.Sprint(g.Sequence, ":", what))
			if g.Duration != time.Second || g.Date != int64(g.File.Sequence)*1000 {
				t.Errorf("%s: segment %d has the date %d and lasts %v", c.name, g.Sequence, g.Date, g.Duration)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: the playlist is %v, want %s", c.name, got, c.want)
		}
	}
}
