package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// theatre is a shelf with the public stream st_cam and a webhook.
type theatre struct{ shelf }

func newTheatre(t *testing.T, store *Store) theatre {
	s := newShelf(t, store)
	must(t, s.AddStream(t.Context(), Stream{ID: "st_cam", Scope: "tn_a", Namespace: "cam", Public: true, Rewind: true, Created: minute(-10_000)}))
	must(t, s.Webhooks().Add(t.Context(), webhook.Hook{ID: "wh_a", Scope: "tn_a", URL: "https://hooks.test/", Created: noon}))
	return theatre{s}
}

// aired returns a run with one part, from one minute to another. state is that of a timeline that has only this run.
func aired(id, timeline string, from, to int, state string) apitypes.ReportedRun {
	run := runOf(id, "cam", from, "st_cam")
	run.First, run.Last, run.Live = minute(from), minute(to), state == "live"
	run.Timelines = []apitypes.TimelinePart{{
		Name: timeline, Open: state != "ended", First: run.First, Last: run.Last, PositionMs: int64(max(from, 0)) * 60_000, DurationMs: int64(to-from) * 60_000,
	}}
	return run
}

func idOf(timeline string) string { return replay.TimelineID("tn_a/cam", timeline) }

func timelineText(t apitypes.Timeline) string {
	text := fmt.Sprintf("%s %.0f-%.0f, %.0f min in %d at %s", t.State, t.First.Sub(noon).Minutes(), t.Last.Sub(noon).Minutes(), t.Duration/60, t.Runs, t.Archive)
	if t.Deleting {
		text += ", deleting"
	}
	if !t.Public {
		text += ", private"
	}
	return text
}

// expect demands the list at a minute, which it reads in pages of two.
func (s theatre) expect(at int, want ...string) {
	s.t.Helper()
	var got []string
	for page := (apitypes.TimelinePage{Next: "0"}); page.Next != ""; {
		var err error
		page, err = s.Inventory().Timelines(s.t.Context(), minute(at), "tn_a", "st_cam", page.Next, 2)
		must(s.t, err)
		for _, t := range page.Timelines {
			got = append(got, timelineText(t))
		}
	}
	var rows int
	must(s.t, s.read.QueryRow(`SELECT COUNT(*) FROM timelines`).Scan(&rows))
	if !slices.Equal(got, want) || rows != len(want) {
		s.t.Errorf("minute %d: %q in %d rows, want %q", at, got, rows, want)
	}
}

// expectEvents demands all events about timelines so far.
func (s theatre) expectEvents(want ...string) {
	s.t.Helper()
	_, queued, err := s.Webhooks().Oldest(s.t.Context(), "wh_a", 2000)
	must(s.t, err)
	var got []string
	for _, q := range queued {
		var e apitypes.Event
		if must(s.t, json.Unmarshal([]byte(q.Body), &e)); e.Type == apitypes.TimelineReady {
			got = append(got, timelineText(*e.Timeline))
		}
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("events %q, want %q", got, want)
	}
}

func restarted(epoch string, runs ...apitypes.ReportedRun) apitypes.ArchiveReport {
	return apitypes.ArchiveReport{Epoch: epoch, Runs: runs, Complete: true}
}

func testTimelineOfAShow(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	s.report(10, "one", reportOf(aired("rc_a", "show", 0, 10, "live")))
	s.report(20, "one", reportOf(aired("rc_a", "show", 0, 10, "ended"), aired("rc_b", "show", 10, 20, "live")))
	s.expect(20, "live 0-20, 20 min in 2 at one")
	s.report(30, "one", reportOf(aired("rc_b", "show", 10, 30, "waiting")))
	s.expect(30, "waiting 0-30, 30 min in 2 at one")
	s.expectEvents()

	const whole = "ended 0-30, 30 min in 2 at one"
	a, b := aired("rc_a", "show", 0, 10, "ended"), aired("rc_b", "show", 10, 30, "ended")
	for _, r := range []apitypes.ArchiveReport{reportOf(b), reportOf(b), restarted("x", b, a), reportOf(aired("rc_b", "show", 10, 30, "waiting")), reportOf(b)} {
		s.report(31, "one", r)
		s.expectEvents(whole)
	}
	s.expect(31, whole)
	if got := fmt.Sprint(s.listed(idOf("show"))); got != "[rc_a rc_b]" {
		t.Errorf("its runs are %s", got)
	}

	s.report(50, "one", reportOf(aired("rc_b", "show", 10, 50, "live"))) // its publisher has come back
	s.report(5000, "one", reportOf(aired("rc_b", "show", 10, 51, "ended")))
	s.report(5001, "one", apitypes.ArchiveReport{Gone: []string{"rc_a"}, Runs: []apitypes.ReportedRun{aired("rc_b", "show", 25, 51, "ended")}})
	s.expect(5001, "ended 25-51, 26 min in 1 at one")
	s.expectEvents(whole, "ended 0-51, 51 min in 2 at one")
	if v, _, err := s.Inventory().Timeline(t.Context(), minute(5001), idOf("show")); err != nil || v.From != 25*60 || v.Stream != "st_cam" {
		t.Errorf("after retention: %+v, %v", v, err)
	}
	s.report(5002, "one", restarted("y"))
	s.expect(5002)
}

func testTimelinesOfANewArchive(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	full := reportOf(aired("rc_a", "today", 0, 10, "ended"), aired("rc_old1", "old", -3000, -2990, "ended"))
	for len(full.Runs)+len(full.Gone) < apitypes.MaxReported {
		full.Gone = append(full.Gone, "rc_x")
	}
	s.report(30, "one", full)
	legacy := aired("rc_legacy", "", 21, 22, "ended")
	legacy.Timelines = nil
	unjoined := aired("rc_new", "", 30, 30, "live")
	unjoined.Timelines = []apitypes.TimelinePart{}
	s.report(30, "one", reportOf(aired("rc_b", "today", 10, 20, "ended"), aired("rc_old2", "old", -2990, -2980, "ended"), legacy, unjoined))
	s.expect(30, "ended -3000--2980, 20 min in 2 at one", "ended 0-20, 20 min in 2 at one", "ended 21-22, 1 min in 1 at one")
	s.expectEvents("ended 0-20, 20 min in 2 at one")

	s.report(31, "one", reportOf(aired("rc_legacy", "today", 21, 22, "ended"))) // the archive has been upgraded
	s.expect(31, "ended -3000--2980, 20 min in 2 at one", "ended 0-22, 21 min in 3 at one")
	must(t, s.Inventory().ForgetArchive(t.Context(), "one"))
	s.expect(31)
}

func testTimelineAtTwoArchives(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	together := func(at int, runs map[string]apitypes.ReportedRun) {
		var reporting sync.WaitGroup
		for archive, run := range runs {
			reporting.Go(func() {
				_, err := s.Inventory().Report(t.Context(), minute(at), archive, apitypes.ArchiveReport{Now: minute(at), Runs: []apitypes.ReportedRun{run}})
				if err != nil {
					t.Error(err)
				}
			})
		}
		reporting.Wait()
	}
	together(10, map[string]apitypes.ReportedRun{"one": aired("rc_a", "x", 0, 10, "live"), "two": aired("rc_a", "y", 5, 10, "live")})
	s.expect(10, "live 0-10, 10 min in 1 at one")
	s.report(30, "two", reportOf(aired("rc_a", "y", 5, 15, "ended"), aired("rc_b", "y", 15, 30, "live")))
	s.report(30, "one", reportOf(aired("rc_a", "x", 0, 10, "ended"))) // it was down
	s.report(31, "two", reportOf(aired("rc_b", "y", 15, 31, "live")))
	s.expect(31, "live 5-31, 26 min in 2 at two")
	s.expectEvents()
	s.report(34, "one", reportOf()) // the other has fallen silent
	s.expectEvents("ended 0-10, 10 min in 2 at one")

	together(100, map[string]apitypes.ReportedRun{"one": aired("rc_c", "v", 90, 100, "live"), "two": aired("rc_c", "w", 91, 100, "live")})
	together(101, map[string]apitypes.ReportedRun{"one": aired("rc_c", "v", 90, 100, "ended"), "two": aired("rc_c", "w", 91, 100, "ended")})
	s.expectEvents("ended 0-10, 10 min in 2 at one", "ended 90-100, 10 min in 1 at one")
}

func testDeletingTimelines(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	both := aired("rc_both", "first", 30, 40, "ended")
	both.Timelines = append(both.Timelines, aired("", "second", 50, 60, "ended").Timelines...)
	a := aired("rc_a", "show", 0, 10, "ended")
	s.report(70, "one", reportOf(a, aired("rc_b", "show", 10, 20, "ended"), both))
	if _, err := s.Inventory().OrderTimelineDeletion(t.Context(), minute(71), idOf("first"), "anna"); !errors.Is(err, ErrSharedRun) {
		t.Errorf("deleting a run that another show needs: %v", err)
	}
	if err := s.Inventory().SetTimelinePublic(t.Context(), minute(71), idOf("first"), true); !errors.Is(err, ErrSharedRun) {
		t.Errorf("opening a run that has another show: %v", err)
	}
	if d, err := s.Inventory().OrderTimelineDeletion(t.Context(), minute(71), idOf("show"), "anna"); d.Runs != 2 || d.Bytes != 20 {
		t.Errorf("ordered %+v, %v", d, err)
	}
	orders := s.report(72, "one", reportOf(aired("rc_late", "show", 20, 25, "ended")))
	if got := fmt.Sprint(orders.Delete); got != "map[rc_a:anna rc_b:anna rc_late:anna]" {
		t.Errorf("orders %s", got)
	}
	others := []string{"ended 30-40, 10 min in 1 at one", "ended 50-60, 10 min in 1 at one"}
	s.expect(72, append([]string{"ended 0-25, 25 min in 3 at one, deleting"}, others...)...)
	s.expectEvents(append([]string{"ended 0-20, 20 min in 2 at one"}, others...)...)
	s.report(73, "one", apitypes.ArchiveReport{Gone: []string{"rc_a", "rc_b", "rc_late"}})
	s.expect(73, others...)
	if got := fmt.Sprint(s.report(80, "one", reportOf(a)).Delete); got != "map[rc_a:anna]" {
		t.Errorf("after the folder was restored, the orders are %s", got)
	}
}

func testClosedTimelineStaysClosed(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	expectPublic := func(want string) {
		t.Helper()
		v, err := s.Shared(t.Context())
		if must(t, err); len(v.Restrictions) != 1 || strings.Join(v.Restrictions[0].Recordings, " ") != want {
			t.Errorf("anybody may watch %+v, want %q", v.Restrictions, want)
		}
	}
	s.report(10, "one", reportOf(aired("rc_other", "other", -20, -10, "ended"), aired("rc_a", "show", 0, 10, "live")))
	must(t, s.Inventory().SetTimelinePublic(t.Context(), minute(11), idOf("show"), false))
	s.report(20, "one", reportOf(aired("rc_a", "show", 0, 12, "ended"), aired("rc_b", "show", 12, 20, "live")))
	s.expect(20, "ended -20--10, 10 min in 1 at one", "live 0-20, 20 min in 2 at one, private")
	expectPublic("rc_other")
	must(t, s.Inventory().SetTimelinePublic(t.Context(), minute(21), idOf("show"), true))
	s.report(30, "one", reportOf(aired("rc_c", "show", 22, 30, "live")))
	expectPublic("rc_c rc_b rc_a rc_other")
}

func testKeptTimelines(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	s.report(10, "one", reportOf(aired("rc_a", "show", 0, 5, "ended"), aired("rc_b", "show", 5, 10, "ended")))
	expect := func(timelines int, runs int64) {
		t.Helper()
		for scope, want := range map[string]int{"": timelines, "tn_a": timelines, "tn_other": 0} {
			page, err := s.Inventory().KeptTimelines(t.Context(), minute(20), scope, "", 10)
			if err != nil || len(page.Timelines) != want {
				t.Errorf("kept of %q: %+v, %v; want %d", scope, page, err, want)
			}
		}
		for _, owner := range []string{"st_cam", "tn_a"} {
			if got, err := s.Inventory().CountRuns(t.Context(), owner); got != runs {
				t.Errorf("%s has %d runs, want %d: %v", owner, got, runs, err)
			}
		}
	}
	expect(0, 2)
	must(t, s.RemoveStream(t.Context(), minute(20), "tn_a", "st_cam"))
	expect(1, 2)
	must(t, s.RemoveAccount(t.Context(), minute(20), "tn_a"))
	_, err := s.Inventory().OrderDeletion(t.Context(), minute(20), "rc_a", "ann")
	must(t, err)
	expect(1, 1)
}
