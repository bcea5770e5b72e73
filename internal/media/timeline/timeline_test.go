package timeline

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

func head(codec string, target, part int64) Head {
	return Head{
		Rendition: hlsindex.Rendition{Codec: codec, HLS: &hlsindex.Field{Track: "video.hls", Name: "video", Duration: target, Part: part}},
		First:     70, Record: &hlsindex.Record{Sequence: 70, Timescale: 1000, DTS: 140_000, Discontinuity: 5},
	}
}

// closed is a span of H.264 that ends at 21 s, in its segment 10.
func closed() *Numbering {
	last := &hlsindex.Record{Sequence: 10, Timescale: 90_000, Discontinuity: 1}
	return Numbering{}.Close(map[string]End{"video": EndAt(head("avc1.64001e", 4000, 501).Rendition, last, hlsindex.Summary{End: 21 * 90_000})})
}

func TestNextSpan(t *testing.T) {
	for reason, h := range map[string]Head{
		"":                head("avc3.42001f", 2000, 521),
		`to "hvc1"`:       head("hev1.1.6.L93", 4000, 501),
		"from 4 s to 6 s": head("avc1.64001e", 6000, 501),
		"to 1001 ms":      head("avc1.64001e", 4000, 1001),
	} {
		want := &Numbering{Target: 4000, Part: 501, Shift: -119_000, Discontinuity: -3, Starts: map[string]Start{"video": {70, -59}}}
		if reason != "" {
			want.Playlist, want.Target, want.Part, want.Starts["video"] = 1, 0, 0, Start{70, -69}
		}
		got, misfit := closed().Next(1, []Head{h})
		if !reflect.DeepEqual(got, want) || (misfit == nil) != (reason == "") || misfit != nil && !strings.Contains(misfit.Error(), reason) {
			t.Errorf("got %+v, %v; want %+v, %q", got, misfit, want, reason)
		}
	}
}

// FuzzParse: what is accepted can be written and read again, and continued.
func FuzzParse(f *testing.F) {
	first := First("t", "a", "a")
	first.HLS = closed()
	doc, _ := json.Marshal(Timeline{ID: "t", Newest: "b", Spans: []Span{first, first.Next("b", "b", Entry{"video", 3}, 6e9)}})
	if _, err := Parse(doc); err != nil {
		f.Fatal(err)
	}
	f.Add(doc)
	f.Fuzz(func(t *testing.T, doc []byte) {
		parsed, err := Parse(doc)
		if err != nil {
			return
		}
		written, _ := json.Marshal(parsed)
		if again, err := Parse(written); err != nil || len(again.Spans) != len(parsed.Spans) {
			t.Errorf("%s is not read again: %v", written, err)
		}
		for _, s := range parsed.Spans {
			if s.HLS != nil {
				_, _ = s.HLS.Next(s.Number+1, []Head{head("avc1", 2000, 500)})
			}
		}
	})
}
