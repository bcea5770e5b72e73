package server

import (
	"errors"
	"fmt"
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
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/token"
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

// An encoder on a bad line returns more often than a playlist has spans.
func TestEarlyRunsOfALongTimeline(t *testing.T) {
	testtool.Slow(t)
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		var runs []string
		for i := range timeline.MaxSpans + 3 {
			mark := 'a' + byte(i%26)
			w.marked(mark).run(path{}, time.Second)
			runs = append(runs, string(mark)+"0-9")
		}
		time.Sleep(time.Minute)
		s := w.server()
		for query, want := range map[string][]string{"": runs[3:], "?at=0": runs[:timeline.MaxSpans], "?at=50": runs[3:]} {
			w.expect("the recording"+query, w.programme(getter(s), rewind+query)(), fmt.Sprint(want))
		}
	})
}

// A position opens no other run to a token that names one.
func TestPositionKeepsToTheRunOfItsToken(t *testing.T) {
	key, file := must(token.GenerateKey("HS256", "k", nil)), filepath.Join(t.TempDir(), "key")
	must(0, os.WriteFile(file, key.JSON(), 0o600))
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		w.marked('a').run(path{}, time.Second)
		w.marked('b').run(path{}, time.Second)
		s := w.server(func(c *Config) { c.Auth.Key, c.Auth.Public = file, nil })
		time.Sleep(time.Minute)
		run := s.host.NewestRun("cam")
		scope := token.Scope{Subscribe: must(token.ParsePatterns([]string{replay.Path("cam", run)}))}
		folder := "/t/" + must(key.Sign(token.Claims{Scope: scope})) + "/cam/.rewind/"
		w.expect("the run", w.programme(getter(s), folder+run+"/index.m3u8?at=0")(), "[b0-9]")
		for _, all := range []string{"", "~" + w.timelineOf(s, run).ID + "/"} {
			w.want(s, folder+all+"index.m3u8?at=0", http.StatusUnauthorized)
		}
	})
}
