package server

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// With B-frames, video is decoded before it is shown. The first frame after a change of size and after a takeover is not, because
// hls.js would leave a hole of that length before it, and can stall there for good.
func TestNoHoleAtADiscontinuity(t *testing.T) {
	testtool.Slow(t)
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		reordered := func(e *encoder) { e.reorder = ms(200) }
		first, s := w.marked('a', reordered), w.server()
		off := first.air(path{})
		first.play(3 * time.Second)
		live := w.watch(&hlscheck.Viewer{Get: alternate(t, s, w.server())}, index)
		growing := w.watch(&hlscheck.Viewer{Get: getter(s)}, rewind)
		first.play(time.Second)
		first.videos[0] = videoTrack(720)
		first.list()
		first.play(5 * time.Second)
		second := w.marked('b', reordered)
		second.playAndClose(30 * time.Second)
		off()
		second.air(path{})
		first.close()
		expect := func(what string, renditions []*hlscheck.Rendition) {
			video := renditions[len(renditions)-1]
			if !strings.Contains(video.URL, "/video/") || len(video.Leads) != 2 || video.Leads[0] != 0 || video.Leads[1] != 0 {
				t.Errorf("%s, %s: after discontinuities, decoding leads by %v s, want 0 twice", what, video.URL, video.Leads)
			}
		}
		expect("live", live())
		expect("growing", growing())
		expect("finished", w.watch(&hlscheck.Viewer{Get: getter(w.server())}, rewind)())
	})
}

// A server that starts at any time after a discontinuity gives its segment the same name as one that has seen it.
func TestLateServerNamesSegmentsAlike(t *testing.T) {
	testtool.Slow(t)
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		reordered := func(e *encoder) { e.reorder = ms(200) }
		primary, standby, s := w.marked('a', reordered), w.marked('b', reordered), w.server()
		off := primary.air(path{})
		standby.playAndClose(50 * time.Second)
		primary.play(4 * time.Second)
		primary.videos[0] = videoTrack(720)
		primary.list()
		primary.playAndClose(46 * time.Second)
		time.Sleep(ms(550))
		held := w.videoURL(s, "cam")
		text := func(s *Service) string {
			w.playlist(s, held)
			synctest.Wait()
			return strings.Split(w.want(s, held, http.StatusOK).Body.String(), "#EXT-X-RENDITION-REPORT")[0]
		}
		compare := func(event string) {
			var marked bool
			for range 8 { // until the segment has left the playlist
				time.Sleep(2 * time.Second)
				w.expect("a new server after "+event, text(w.server()), text(s))
				marked = marked || strings.Contains(text(s), "d.m4s")
			}
			if !marked || strings.Contains(text(s), "d.m4s") {
				t.Errorf("after %s, no marked segment has passed through the playlist", event)
			}
		}
		compare("a change of size")
		off()
		standby.air(path{})
		compare("a takeover")
	})
}
