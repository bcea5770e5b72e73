package hls

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/recorder"
	"github.com/moqmesh/moqmesh/internal/archive/replays"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
)

// archive records all broadcasts of the origin into a folder, and publishes their replays.
func (w *world) archive(dir string) (stop func()) { return w.archiveSince(dir, time.Time{}) }

// archiveSince is archive for recording that was switched on at a time.
func (w *world) archiveSince(dir string, since time.Time) (stop func()) {
	log := slog.New(slog.DiscardHandler)
	ctx, cancel := context.WithCancel(w.ctx)
	kept := must(store.Open(ctx, dir, store.Options{Log: log}))
	publisher := replays.New(w.origin, kept, time.Hour, 64<<20)
	r := recorder.New(recorder.Config{
		Origin: w.origin, Store: kept, Rule: func(string) recorder.Rule { return recorder.Rule{Record: true, Since: since} },
		Deleted: func(_, _ string) time.Time { return time.Time{} }, MaxBroadcasts: 10, MaxTracks: 100,
		Informed: func() bool { return true }, Begun: publisher.Announce, Log: log,
	})
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	running.Go(func() { publisher.Run(ctx) })
	return sync.OnceFunc(func() { cancel(); running.Wait(); must(0, kept.Close()) })
}

// An archive writes the index of somebody else's broadcast, so two servers have the same bytes. It continues the index after a
// restart, and viewers miss nothing. The recording has it all.
func TestArchiveAsAuthor(t *testing.T) {
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		defer func() { stop() }()
		e := w.publishOver("cam", path{catalog: foreign})
		e.step = func() time.Duration { return ms(100) }
		e.keyInterval = func() time.Duration { return 4 * time.Second } // so that the window is longer than the outage
		e.play(5 * time.Second)
		others := func(c *Config) { c.Index.Own = false }
		a, b := w.server(others), w.server(others)
		seen := w.watch(&hlscheck.Viewer{Get: alternate(t, a, b)}, index)
		e.play(ms(4300))
		stop()
		e.play(12 * time.Second)
		stop = w.archive(dir)
		e.play(10 * time.Second)
		e.close()
		live := seen()
		complete(w, e, live)
		time.Sleep(time.Second)
		synctest.Wait()
		if p := w.playlist(a, w.folder(a, "cam/.rewind")+"media.m3u8"); p.Type != "VOD" {
			t.Errorf("a recording of the type %q", p.Type)
		}
		complete(w, e, w.watch(&hlscheck.Viewer{Get: getter(b)}, "/cam/.rewind/index.m3u8")())
		w.want(a, "/door/.rewind/index.m3u8", http.StatusNotFound)
	})
}

// Recording stops in the middle of a group, which the timeline lists like any other.
func TestCutSegmentIsAGap(t *testing.T) {
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		e := w.publishOver("cam", path{})
		e.step = func() time.Duration { return ms(100) }
		e.play(7 * time.Second)
		stop()
		e.play(ms(7500))
		defer w.archiveSince(dir, time.Now())()
		e.play(32 * time.Second)
		s := w.server()
		folder, gaps := w.folder(s, "cam/.rewind"), 0
		for _, segment := range w.playlist(s, folder+"media.m3u8").Segments {
			if segment.Gap {
				gaps++
			} else {
				w.want(s, fmt.Sprint(folder, segment.Sequence, ".m4s"), http.StatusOK)
			}
		}
		if gaps != 4 {
			t.Errorf("%d gaps, want the cut segment and the three that were left out", gaps)
		}
	})
}

// After an outage the archive gets the newest groups first. A gap in a playlist is for good, so those before must not become one.
func TestBackfilledSegmentIsNoGap(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		e := w.publishOver("cam", path{late: func(track string, group uint64) time.Duration {
			if track == "video" && group == 3 {
				return 12 * time.Second
			}
			return 0
		}})
		e.step = func() time.Duration { return ms(100) }
		e.play(13 * time.Second)
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, "/cam/.rewind/index.m3u8")
		e.play(15 * time.Second)
		e.close()
		complete(w, e, seen())
	})
}
