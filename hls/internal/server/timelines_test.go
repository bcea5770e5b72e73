package server

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// timelineOf returns the timeline that the replay of a run names.
func (w *world) timelineOf(s *Service, run string) (found timeline.Timeline) {
	done := errors.New("found")
	_ = upstream.FollowTimeline(w.ctx, must(s.host.LookUp(replay.Path("cam", run))), func(t timeline.Timeline, _ int) error {
		found = t
		return done
	})
	return found
}

// The address of a timeline works while any of its runs is stored, and never leads to another show.
func TestTimelineOutlastsItsRuns(t *testing.T) {
	for deleted, want := range []string{"[b0-39]", "[a0-39]"} {
		simulate(t, func(w *world) {
			dir, s := t.TempDir(), w.server()
			stop := w.archive(dir)
			defer func() { stop() }()
			show := func(mark byte) (run string) {
				e := w.marked(mark)
				off := e.air(path{})
				e.play(4 * time.Second)
				e.close()
				time.Sleep(time.Second)
				off()
				time.Sleep(time.Second)
				return s.host.NewestRun("cam")
			}
			erase := func(run string) {
				stop()
				must(0, os.RemoveAll(filepath.Join(dir, "cam", run)))
				stop = w.archive(dir)
				synctest.Sleep(time.Second)
			}
			runs := []string{show('a'), show('b')}
			link := "/cam/.rewind/~" + w.timelineOf(s, runs[0]).ID + "/index.m3u8"
			w.expect("the timeline", w.programme(getter(s), link)(), "[a0-39 b0-39]")
			erase(runs[deleted])
			w.expect("the rest of the timeline", w.programme(getter(s), link)(), want)
			if text := w.want(s, link, http.StatusOK).Body.String(); strings.Contains(text, runs[deleted]) {
				t.Errorf("the playlist names the deleted run:\n%s", text)
			}
			time.Sleep(timeline.MaxBreak + time.Second)
			show('c')
			erase(runs[1-deleted])
			w.want(s, link, http.StatusNotFound)
		})
	}
}
