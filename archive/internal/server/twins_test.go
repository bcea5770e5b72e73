package server

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// A moment is the time for which the tests sleep beyond whole seconds, so that they never act at the same instant as an encoder.
const moment = 100 * time.Millisecond

func twinTest(t *testing.T, test func(w *twins), change ...func(*conf.Config)) {
	synctest.Test(t, func(t *testing.T) { test(newTwins(t, change...)) })
}

func TestTwinsRecordAShowOnce(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		w.two.expectRuns("a@1 live")
		if announced := w.two.origin.Paths(replay.Prefix("cam"), moq.Reader{Hidden: true}); len(announced) > 0 {
			w.t.Errorf("the archive that lacks the newest groups announces %v", announced)
		}
		w.one.stop() // as for an upgrade
		w.one.start()
		time.Sleep(10 * time.Second)
		a.finish()
		b := w.air("cam", "b", w.two, w.one)
		time.Sleep(5*time.Second + moment)
		b.finish()
		w.two.expectRuns("a@1", "b@1")
		w.expectAired("a 0-36, b 0-6", a, b)
	})
}

// The encoder goes down with the machine that records it, and reconnects to the other. Later the other is lost likewise.
func TestEitherTwinIsLostWithItsEncoder(t *testing.T) {
	twinTest(t, func(w *twins) {
		move := func(e *encoder, lost, other *machine, run string) *encoder {
			w.cutOff(lost)
			e.stop()
			time.Sleep(4 * time.Second)
			next := w.air("cam", run, other)
			e.withdraw()
			lost.kill()
			time.Sleep(30*time.Second + moment)
			w.mend()
			lost.start()
			next.at[lost] = lost.origin.Publish("cam", next.broadcast)
			time.Sleep(40 * time.Second)
			return next
		}
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(37*time.Second + moment)
		b := move(a, w.one, w.two, "b")
		w.one.expectRuns("a@1", "b@2 live")
		if _, to, _ := w.two.store.Runs("cam")[0].Span(); to < 37*time.Second {
			w.t.Errorf("the run has %v after its archive has returned with the rest", to)
		}
		c := move(b, w.two, w.one, "c")
		c.finish()
		w.two.expectRuns("a@1", "b@2", "c@1")
		w.expectAired("a 0-30, b 0-121, c 0-126", a, b, c)
	})
}

func TestTwinContinuesAPublisherThatStays(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.two, w.one)
		time.Sleep(39*time.Second + moment) // so the most is not uploaded
		a.at[w.one].Withdraw()
		w.lose(w.one)
		time.Sleep(30 * time.Second)
		a.finish()
		w.two.expectRuns("a@1", "a@2")
		w.two.expectAired("a 0-30, a 31-80", a)
		w.mend()
		w.one.start()
		time.Sleep(40 * time.Second)
		w.expectAired("a 0-30, a 31-80", a)
	})
}

func TestTwinTakesOverFromABrokenDisk(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(20*time.Second + moment)
		w.one.broken.Store(true)
		time.Sleep(time.Minute)
		a.finish()
		w.two.expectRuns("a@1", "a@2")
		w.one.broken.Store(false)
		w.expectAired("a 0-20, a 21-81", a)
	})
}

// The broadcast ends just as the twin takes over, so that its run gets no media. Playlists end only if the last span says so.
func TestTwinEndsATimelineThatItAddsNothingTo(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		w.lose(w.one)
		a.stop()
		b := w.two.publish("cam", "b", "b")
		a.withdraw()
		time.Sleep(20 * time.Second)
		w.two.expectRuns("a@1", "b@2 live")
		b.end()
		b.announcement.Withdraw()
		time.Sleep(time.Minute)
		for _, when := range []string{"before", "after"} {
			spans := w.two.store.Timeline("cam", w.two.store.Run("cam", "").TimelineID())
			if len(spans) != 1 || !spans[0].Ended {
				w.t.Errorf("%s a restart the timeline is %+v, want one span that has ended it", when, spans)
			}
			w.two.stop()
			w.two.start()
		}
	})
}

func TestTwinIsCutOffAndGoesOnRecording(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		w.cutOff(w.one)
		time.Sleep(idleTimeout)
		a.at[w.two].Withdraw()
		time.Sleep(2 * time.Minute)
		w.two.expectAired("a 0-20", a)
		w.two.stop()
		w.two.start()
		w.two.expectRuns("a@1")
		w.mend()
		a.at[w.two] = w.two.origin.Publish("cam", a.broadcast)
		time.Sleep(40 * time.Second)
		w.two.expectRuns("a@1 live")
		a.finish()
		w.expectAired("a 0-196", a)
	})
}

// Both archives see the publisher, but not each other's claims.
func TestTwinDeletesItsDuplicate(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		w.apart.Store(new(time.Now()))
		time.Sleep(time.Minute)
		w.two.expectRuns("a@1", "a@2 live")
		w.mend()
		time.Sleep(time.Minute)
		a.finish()
		w.one.expectRuns("a@1")
		w.expectAired("a 0-146", a)
		if left := w.bucket.keys("2/cam"); len(left) > 0 {
			w.t.Errorf("the bucket still has %q", left)
		}
	})
}

// Each archive records its own encoder while they are apart. Then the primary is on the air everywhere.
func TestTwinRecordsAStandbyForAWhile(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		w.cutOff(w.one)
		time.Sleep(idleTimeout)
		a.at[w.two].Withdraw()
		b := w.air("cam", "b", w.two)
		time.Sleep(time.Minute + moment)
		w.mend()
		b.stop()
		b.withdraw()
		a.at[w.two] = w.two.origin.Publish("cam", a.broadcast)
		time.Sleep(time.Minute)
		a.finish()
		w.expectAired("a 0-20, b 0-61, a 95-157", a, b)
	})
}

func TestTwinsContinueOneTimelineApart(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(5*time.Second + moment)
		a.finish()
		w.cutOff(w.one)
		time.Sleep(idleTimeout)
		b := w.air("cam", "b", w.one)
		time.Sleep(time.Second)
		c := w.air("cam", "c", w.two)
		time.Sleep(20*time.Second + moment)
		b.finish()
		c.finish()
		w.mend()
		time.Sleep(time.Minute)
		for _, m := range []*machine{w.one, w.two} {
			timelines := make(map[string][]string)
			for _, run := range m.store.Runs("cam") {
				timelines[run.TimelineID()] = append(timelines[run.TimelineID()], run.Provenance().Source)
			}
			if first := timelines[m.store.Runs("cam")[0].TimelineID()]; len(timelines) != 2 || !slices.Equal(first, []string{"a", "c"}) {
				w.t.Errorf("archive %s has the timelines %v", m.tag, timelines)
			}
		}
	})
}

func TestDeletingTheRunOfATwin(t *testing.T) {
	for _, state := range []string{"at its owner", "ended", "live", "lost"} {
		t.Run(state, func(t *testing.T) {
			twinTest(t, func(w *twins) {
				a, at := w.air("cam", "a", w.one, w.two), w.two
				time.Sleep(25*time.Second + moment)
				switch state {
				case "at its owner":
					at = w.one
					a.finish()
				case "ended":
					a.finish()
				case "lost":
					a.withdraw()
					w.lose(w.one)
				}
				doomed := at.store.Runs("cam")[0]
				check(w.t, at.deleteRuns(w.t.Context(), at.store.Runs("cam"), "test"))
				time.Sleep(6 * time.Second)
				if state == "lost" {
					w.expectErased()
					w.two.kill()
					w.two.start()
					w.mend()
					w.one.start() // with chunks that it had not uploaded
				}
				time.Sleep(10 * time.Second)
				for _, m := range []*machine{w.one, w.two} {
					path := replay.Path("cam", doomed.ID)
					if m.store.Run("cam", doomed.ID) != nil || len(m.origin.Paths(path, moq.Reader{Hidden: true})) > 0 {
						w.t.Errorf("archive %s still has the run", m.tag)
					}
				}
				if left := w.bucket.keys("1/cam/" + doomed.ID); len(left) > 0 {
					w.t.Errorf("the bucket still has %q", left)
				}
				asked, err := prefix{w.bucket, "2/", w.two}.Get(w.t.Context(), "archive.requests", 0, 1<<20)
				if err != nil || bytes.Contains(asked, []byte(doomed.ID)) {
					w.t.Errorf("the archive still asks for %s: %v", asked, err)
				}
			})
		})
	}
}

func TestRecordingsOfALostTwinExpire(t *testing.T) {
	testtool.Slow(t)
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		a.withdraw()
		a.stop()
		w.lose(w.one)
		time.Sleep(9 * time.Minute)
		w.two.only()
		time.Sleep(2 * time.Minute)
		if listed := w.two.recordings(); len(listed) > 0 || len(w.bucket.keys("1/cam")) == 0 {
			w.t.Errorf("want the run hidden and left to its archive, found %v", listed)
		}
		time.Sleep(time.Hour)
		w.two.expectRuns()
		w.expectErased()
	}, func(c *conf.Config) { c.Retention.Age = 10 * time.Minute })
}

// What a twin has recorded while it was cut off does not expire with the older part of its run.
func TestTwinReturnsAfterItsRunHasExpired(t *testing.T) {
	testtool.Slow(t)
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(25*time.Second + moment)
		w.cutOff(w.one)
		a.at[w.two].Withdraw()
		time.Sleep(62 * time.Minute)
		w.two.expectRuns()
		w.mend()
		time.Sleep(time.Minute)
		a.finish()
		time.Sleep(time.Minute)
		for _, m := range []*machine{w.one, w.two} {
			if left := m.only(); left.To-left.From < 8*60 {
				w.t.Errorf("archive %s has %+v", m.tag, left)
			}
		}
	}, func(c *conf.Config) { c.Retention.Age = 10 * time.Minute })
}

func TestTwinsShareALimitOfSize(t *testing.T) {
	twinTest(t, func(w *twins) {
		show := func(path string, m *machine) {
			p := m.publish(path, path, path)
			p.padding = 300 << 10
			p.send(10 * time.Second) // 12 MB
			p.end()
		}
		show("old", w.one)
		show("new", w.two)
		time.Sleep(4 * time.Minute)
		if left := w.one.only(); left.Broadcast != "new" || len(w.bucket.keys("1/old")) > 0 {
			w.t.Errorf("%s is left, and %q", left.Broadcast, w.bucket.keys("1/old"))
		}
	}, func(c *conf.Config) { c.Retention.Bytes = 16 << 20 })
}

// However many runs a twin has, they are read only once.
func TestTwinIsReadInSteps(t *testing.T) {
	testtool.Slow(t)
	twinTest(t, func(w *twins) {
		w.two.stop()
		const runs = 40
		var showing sync.WaitGroup
		for i := range runs {
			p := w.one.publish(fmt.Sprint("cam", i), "a", "a")
			showing.Go(func() {
				p.send(2 * time.Second)
				p.data.Finish()
				p.catalog.Finish()
				time.Sleep(time.Second)
				p.announcement.Withdraw()
			})
		}
		showing.Wait()
		time.Sleep(10 * time.Second)
		w.two.start()
		time.Sleep(10 * time.Second)
		before := w.two.reads.Load()
		for _, m := range []*machine{w.one, w.two} {
			m.stop()
			m.start()
			if n := len(m.recordings()); n != runs {
				w.t.Errorf("archive %s begins with %d runs", m.tag, n)
			}
		}
		time.Sleep(20 * time.Second)
		if reads := w.two.reads.Load() - before; reads >= runs {
			w.t.Errorf("%d requests for two restarts and 20 s", reads)
		}
	})
}

// A player asks for the same clip many times, and each request can arrive at either archive.
func TestClipIsTheSameAtBothTwins(t *testing.T) {
	testtool.Slow(t)
	show := newFilm(t, "64x36", "-vf", "noise=alls=60:allf=t")
	twinTest(t, func(w *twins) {
		s := w.one.studio("cam")
		w.two.origin.Publish("cam", s.broadcast)
		var sending sync.WaitGroup
		defer sending.Wait()
		sending.Go(func() { s.play(show, 4, nil) })
		time.Sleep(15*time.Second + moment)
		fixed := "/clip/cam" + w.one.call("GET", "/clip/cam?from=5").Header().Get("Location")
		there, here := w.two.save(fixed), w.one.save(fixed)
		if !strings.Contains(fixed, "to=1") || !bytes.Equal(here.Body.Bytes(), there.Body.Bytes()) || here.Header().Get("ETag") != there.Header().Get("ETag") {
			w.t.Errorf("%s has %d and %d bytes, with the tags %s and %s", fixed, here.Body.Len(), there.Body.Len(), here.Header().Get("ETag"), there.Header().Get("ETag"))
		}
	})
}
