package server

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
)

// archive records all broadcasts of the origin into a folder, and publishes their replays.
func (w *world) archive(dir string) (stop func()) { return w.archiveSince(dir, time.Time{}) }

// archiveSince is archive for recording that was switched on at a time.
func (w *world) archiveSince(dir string, since time.Time) (stop func()) {
	return archivetest.Record(w.T, w.origin, dir, since)
}

// An archive writes the index of somebody else's broadcast, so two servers have the same bytes. It continues the index after a
// restart, and viewers miss nothing. The recording has it all.
func TestArchiveAsAuthor(t *testing.T) {
	testtool.Slow(t)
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
		synctest.Sleep(time.Second)
		if p := w.playlist(a, w.videoURL(a, "cam/.rewind")); p.Type != "VOD" {
			t.Errorf("a recording of the type %q", p.Type)
		}
		complete(w, e, w.watch(&hlscheck.Viewer{Get: getter(b)}, "/cam/.rewind/index.m3u8")())
		w.want(a, "/door/.rewind/index.m3u8", http.StatusNotFound)
	})
}

func TestTrackThatIsListedBeforeItExists(t *testing.T) {
	for _, track := range []string{"video", "audio", media.HangCatalog} {
		t.Run(track, func(t *testing.T) {
			testtool.SlowUnless(t, track == "video")
			simulate(t, func(w *world) {
				defer w.archive(t.TempDir())()
				e := w.encoder()
				e.list()
				e.air(path{catalog: foreign, absent: track})
				synctest.Wait()
				e.step = func() time.Duration { return ms(100) }
				e.play(5 * time.Second)
				seen := w.watch(&hlscheck.Viewer{Get: getter(w.server(func(c *Config) { c.Index.Own = false }))}, index)
				e.play(10 * time.Second)
				e.close()
				all := seen()
				if complete(w, e, all); len(all) != 2 {
					t.Errorf("%d renditions, want 2", len(all))
				}
			})
		})
	}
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

// Recording resumes with the group after the one in which it has stopped, so no missing group shows that the segment is short.
func TestCutSegmentBeforeAWholeOneIsServed(t *testing.T) {
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		e := w.publishOver("cam", path{})
		e.step = func() time.Duration { return ms(100) }
		e.play(7 * time.Second)
		stop()
		e.play(ms(800))
		defer w.archiveSince(dir, time.Now())()
		e.play(32 * time.Second)
		s := w.server()
		folder := w.folder(s, "cam/.rewind")
		for _, segment := range w.playlist(s, folder+"media.m3u8").Segments {
			if segment.Gap {
				t.Errorf("segment %d is a gap", segment.Sequence)
			}
			w.want(s, fmt.Sprint(folder, segment.Sequence, ".m4s"), http.StatusOK)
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

// The audio comes late and leaves early, and the key frames become rarer than the target duration allows.
func TestFinishedRecordingPlaysFromAnywhere(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		audio := w.encoder().audio
		e, s := w.marked('a', func(e *encoder) { e.audio = nil }), w.server()
		e.air(path{})
		for _, e.audio = range []*media.Track{nil, audio} {
			e.list()
			e.play(4 * time.Second)
		}
		e.audio, e.keyInterval = nil, func() time.Duration { return 9 * time.Second }
		e.list()
		e.play(23 * time.Second)
		live := w.videoURL(s, "cam")
		e.play(2 * time.Second) // the first playlist can end at the newest key frame, and then catches up with spaced parts
		if p := w.playlist(s, live); p.Length() < 24 {
			t.Errorf("a live window of %v s has fewer than three key frames", p.Length())
		}
		e.close()
		time.Sleep(time.Second)
		all := w.watch(&hlscheck.Viewer{Get: getter(s)}, rewind)()
		if len(all) != 2 || all[0].Gaps() > 0 || math.Abs(all[0].Playlist.Length()-all[1].Playlist.Length()) > 0.1 {
			t.Fatalf("%d renditions; the first lasts %v s, with %v s of gaps", len(all), all[0].Playlist.Length(), all[0].Gaps())
		}
		if video := all[1]; len(video.Segments) != 7 || video.Samples != e.videoSamples {
			t.Errorf("%d frames in %d segments, want %d in one for each key frame", video.Samples, len(video.Segments), e.videoSamples)
		}
		for _, tag := range []string{"#EXT-X-INDEPENDENT-SEGMENTS", `LANGUAGE="und"`, "VIDEO-RANGE=SDR"} {
			if !strings.Contains(w.want(s, rewind, http.StatusOK).Body.String(), tag) {
				t.Errorf("the multivariant playlist lacks %s", tag)
			}
		}
	})
}

func TestRecordingBeforeALongOutage(t *testing.T) {
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		e, s := w.marked('a', func(e *encoder) { e.slow().keyInterval = e.slow().step }), w.server()
		w.origin.Publish("cam", e.b)
		e.play(10 * time.Second)
		stop()
		e.play(1200 * time.Second)
		defer w.archive(dir)()
		e.play(5 * time.Second)
		e.close()
		time.Sleep(10 * time.Second)
		if first := w.playlist(s, w.videoURL(s, "cam/.rewind")).Segments[0]; first.Sequence != 1 || first.Gap {
			t.Errorf("the playlist begins with %+v", first)
		}
	})
}

// A viewer who is waiting for a broadcast can reach the server a moment before the archive's replay does.
func TestServerWaitsForTheArchive(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.publishOver("cam", path{catalog: foreign}), w.server()
		e.playAndClose(6 * time.Second)
		first := make(chan string)
		w.work.Go(func() { first <- ask(w.ctx, s, index).Body.String() })
		time.Sleep(ms(100))
		defer w.archive(t.TempDir())()
		w.expect("the first playlist", <-first, w.want(w.server(), index, http.StatusOK).Body.String())
	})
}
