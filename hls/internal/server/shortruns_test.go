package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
)

// run puts an encoder on the air for a while, and ends its broadcast as the ingest does. The next one can begin a second later.
func (e *encoder) run(p path, length time.Duration) {
	off := e.air(p)
	e.play(length)
	e.close()
	time.Sleep(media.WithdrawDelay)
	off()
	time.Sleep(time.Second)
}

// An index is named once the key frame interval is known, here after 2 s, or else as the run ends.
func TestShortRunsAreInTheirTimeline(t *testing.T) {
	testtool.Slow(t)
	for _, c := range []struct {
		name     string
		path     path
		length   time.Duration
		switched bool // recording was switched on so lately that the publishers may have groups from before
	}{
		{"index named just before the end", path{}, ms(2300), true},
		{"index named at the end", path{}, time.Second, true},
		{"index arrives after the end", path{absent: "video.hls"}, time.Second, false},
		{"index of the archive", path{catalog: foreign}, time.Second, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, func(w *world) {
				var since time.Time
				if c.switched {
					since = time.Now().Add(15 * time.Second)
				}
				defer w.archiveSince(t.TempDir(), since)()
				w.marked('a').run(c.path, c.length)
				w.marked('b').run(c.path, 3*time.Second)
				w.marked('c').run(c.path, c.length)
				want := fmt.Sprintf("[a0-%d b0-29 c0-%[1]d]", c.length/ms(100)-1)
				time.Sleep(time.Minute)
				w.expect("the recording", w.programme(getter(w.server()), rewind)(), want)
			})
		})
	}
}

// Recording is switched on so late that the index has ended before the first media is stored.
func TestRunThatEndsAsRecordingBegins(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.marked('a')
		e.air(path{delay: func(track string) time.Duration {
			if strings.HasSuffix(track, hlsindex.Suffix) {
				return 0
			}
			return ms(300)
		}})
		e.play(ms(2600))
		defer w.archiveSince(t.TempDir(), time.Now())()
		e.play(ms(400))
		e.close()
		time.Sleep(time.Minute)
		w.expect("the recording", w.programme(getter(w.server()), rewind)(), "[a20-29]")
	})
}

// Some publishers take their tracks out of the catalog as they leave.
func TestShortRunThatEmptiesItsCatalog(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		e := w.marked('a')
		e.air(path{catalog: foreign})
		e.play(time.Second)
		must(0, e.writer.Tracks(time.Now(), nil))
		time.Sleep(ms(100))
		e.close()
		time.Sleep(time.Minute)
		w.expect("the recording", w.programme(getter(w.server()), rewind)(), "[a0-9]")
	})
}

// One run's index never arrives, one has none for its audio, and the publisher of one is killed before it has named any.
func TestMissingIndexIsRebuilt(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		w.marked('a').run(path{lacking: ".hls"}, 4*time.Second)
		w.marked('b').run(path{lacking: "audio.hls"}, time.Second)
		killed := w.marked('c')
		off := killed.air(path{})
		killed.play(time.Second)
		off()
		time.Sleep(time.Second)
		w.marked('d').run(path{}, time.Second)
		time.Sleep(time.Minute)
		s := w.server()
		w.expect("the recording", w.programme(getter(s), rewind)(), "[a0-39 b0-9 c0-9 d0-9]")
		if n := s.host.Counts.UnindexedRuns.Load(); n != 0 {
			t.Errorf("%d runs count as left out", n)
		}
	})
}

func TestEveryPartOfAShowHasAPlaylist(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		w.marked('a').run(path{}, 3*time.Second)
		w.marked('r', func(e *encoder) { e.videos, e.nextVideo = nil, time.Hour }).run(path{}, 12*time.Second)
		last, s := w.marked('b'), w.server()
		last.air(path{})
		last.play(3 * time.Second)
		w.expect("the first part of the live show", w.programme(getter(s), rewind+"?at=0")(), "[a0-29]")
		last.close()
		time.Sleep(time.Minute)
		for query, want := range map[string]string{"?at=0": "[a0-29]", "?at=2.5": "[a0-29]", "?at=17": "[b0-29]", "": "[b0-29]"} {
			w.expect("the recording"+query, w.programme(getter(s), rewind+query)(), want)
		}
		packets := 0
		w.watch(&hlscheck.Viewer{Get: getter(s), OnSample: func(*hlscheck.Rendition, []byte) { packets++ }}, rewind+"?at=5")()
		if packets != 600 {
			t.Errorf("the part without video has %d packets, want 600", packets)
		}
		w.want(s, rewind+"?at=soon", http.StatusBadRequest)
	})
}

// A short run that lacks a rendition is left out. Listing it would take the earlier runs out of that rendition's playlist.
func TestShortRunWithAnEmptyTrack(t *testing.T) {
	for name, change := range map[string]func(*encoder){
		"video": func(e *encoder) { e.nextVideo = time.Hour },
		"audio": func(e *encoder) { e.mute = true },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				defer w.archive(t.TempDir())()
				w.marked('a').run(path{}, 3*time.Second)
				w.marked('b', change).run(path{}, time.Second)
				last, s := w.marked('c'), w.server()
				last.air(path{})
				last.play(5 * time.Second)
				growing := w.programme(getter(s), rewind)
				last.play(time.Second)
				last.close()
				w.expect("the growing playlist", growing(), "[a0-29 c0-59]")
				time.Sleep(time.Second)
				w.expect("the finished playlist", w.programme(getter(s), rewind)(), "[a0-29 c0-59]")
				if n := s.host.Counts.UnindexedRuns.Load(); n != 1 {
					t.Errorf("%d runs are counted, want 1", n)
				}
			})
		})
	}
}
