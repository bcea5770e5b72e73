package server

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// segmentsWith returns the segments of a foreign publisher: live, at a server that joins late, and from the recording. The archive
// restarts in between.
func segmentsWith(t *testing.T, numbers testnumbers.Numbering, archived bool) (segments []string) {
	simulate(t, func(w *world) {
		dir, stop := t.TempDir(), func() {}
		if archived {
			stop = w.archive(dir)
		}
		defer func() { stop() }()
		e := w.publishOver("cam", path{catalog: foreign, numbers: numbers})
		e.step = func() time.Duration { return ms(200) }
		e.play(ms(4300))
		s := w.server(func(c *Config) { c.Index.Own = !archived })
		live := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)
		e.play(3 * time.Second)
		if stop(); archived {
			e.play(time.Second)
			stop = w.archive(dir)
		}
		e.play(4 * time.Second)
		e.close()
		all := live()
		if synctest.Sleep(time.Second); archived {
			complete(w, e, all)
			all = append(all, w.watch(&hlscheck.Viewer{Get: getter(w.server())}, rewind)()...)
		}
		for _, r := range all {
			for _, segment := range r.Segments {
				segments = append(segments, fmt.Sprint(segment.Sequence, segment.Duration, segment.Gap, r.Samples))
			}
		}
	})
	return segments
}

func TestSegmentsDoNotDependOnGroupNumbers(t *testing.T) {
	for _, archived := range []bool{true, false} {
		t.Run(fmt.Sprint("archived ", archived), func(t *testing.T) {
			want := segmentsWith(t, testnumbers.Numbering{}, archived)
			for seed := range testtool.Rounds(1, 4, 50) {
				numbers := testnumbers.SparseOf(seed)
				if got := segmentsWith(t, numbers, archived); !slices.Equal(got, want) {
					t.Errorf("%v: the segments are\n%q, want\n%q", numbers, got, want)
				}
			}
		})
	}
}
