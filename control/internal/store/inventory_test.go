package store

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// shelf is a store with the account tn_a. Its times are in minutes after noon.
type shelf struct {
	*Store
	t *testing.T
}

func minute(n int) time.Time { return noon.Add(time.Duration(n) * time.Minute) }

func newShelf(t *testing.T, s *Store) shelf {
	must(t, s.AddAccount(t.Context(), Account{Scope: "tn_a", Created: noon}))
	return shelf{s, t}
}

func (s shelf) create(at int, id, name string) Stream {
	must(s.t, s.AddStream(s.t.Context(), Stream{ID: id, Scope: "tn_a", Namespace: name, Created: minute(at)}))
	v, err := s.Stream(s.t.Context(), id)
	must(s.t, err)
	return v
}

func (s shelf) remove(at int, id string) {
	must(s.t, s.RemoveStream(s.t.Context(), minute(at), "tn_a", id))
}

func (s shelf) report(at int, archive string, r apitypes.ArchiveReport) apitypes.ArchiveOrders {
	if r.Now.IsZero() {
		r.Now = minute(at)
	}
	orders, err := s.Inventory().Report(s.t.Context(), minute(at), archive, r)
	must(s.t, err)
	return orders
}

func runOf(id, name string, started int, claimed string) apitypes.ReportedRun {
	return apitypes.ReportedRun{
		RunSummary: apitypes.RunSummary{ID: id, Broadcast: "tn_a/" + name, Bytes: 10}, Started: minute(started), Owner: apitypes.RunOwner{ID: claimed},
	}
}

func reportOf(runs ...apitypes.ReportedRun) apitypes.ArchiveReport {
	return apitypes.ArchiveReport{Runs: runs}
}

func (s shelf) listed(stream string) (ids []string) {
	for after := ""; ; {
		page, err := s.Inventory().Recordings(s.t.Context(), "tn_a", stream, after, 2)
		must(s.t, err)
		for _, r := range page.Recordings {
			ids = append(ids, r.ID)
		}
		if after = page.Next; after == "" {
			return ids
		}
	}
}

func testOwnersOfRuns(t *testing.T, store *Store) {
	s := newShelf(t, store)
	s.create(10, "st_show", "show")
	s.create(20, "st_first", "show/bühne")
	s.remove(30, "st_first")
	s.create(40, "st_second", "show/bühne")
	for i, c := range []struct {
		name          string
		started       int
		claimed, want string
	}{
		{"show/bühne", 5, "", "tn_a"},
		{"show/bühne", 15, "", "st_show"},
		{"show/bühne/cam", 25, "", "st_first"},
		{"show/bühne", 35, "", "st_show"},
		{"show/bühne", 45, "", "st_second"},
		{"showcase", 45, "", "tn_a"},
		{"show/bühne", 25, "st_show", "st_first"},   // the archive was cut off
		{"show/bühne", 45, "st_first", "st_second"}, // likewise
		{"show/bühne", 31, "st_first", "st_first"},  // so was the publisher's relay
		{"show/bühne", 5, "st_second", "st_second"}, // its clock was wrong
		{"show/bühne", 45, "st_lost", "st_lost"},    // the store was restored
	} {
		id := fmt.Sprint("rc_", i)
		if got := s.report(50, "one", reportOf(runOf(id, c.name, c.started, c.claimed))).Owners[id]; got.ID != c.want || got.Began == 0 {
			t.Errorf("%+v: the owner is %+v", c, got)
		}
	}
	ahead := reportOf(runOf("rc_ahead", "show/bühne", 1025, "st_show"))
	ahead.Now = minute(1050)
	s.report(50, "one", ahead)
	if got := fmt.Sprint(s.listed("st_first")); got != "[rc_2 rc_6 rc_ahead rc_8]" {
		t.Errorf("the deleted stream has %s", got)
	}
}

// The store of 0.3.0 has a stream that was created and deleted below a public one.
func TestStreamDeletedByAnEarlierRelease(t *testing.T) {
	at := newFile(t)
	must(t, os.WriteFile(at, golden.Gunzip(t, "testdata/schema-17/control.db.gz"), 0o600))
	s := open(t, at)
	trail, err := s.Changes(t.Context(), "", time.Time{}, 100)
	must(t, err)
	added := trail[slices.IndexFunc(trail, func(c Change) bool { return strings.Contains(c.Details, "backstage") })]
	target := strings.Split(added.Target, "/")
	run := apitypes.ReportedRun{RunSummary: apitypes.RunSummary{ID: "rc_a", Broadcast: target[1] + "/demo/cam/backstage"}, Started: added.At}
	for _, lost := range []string{`SELECT 1`, `DELETE FROM usage_names`} {
		_, err = s.write.Exec(lost)
		must(t, err)
		orders, err := s.Inventory().Report(t.Context(), added.At.Add(time.Hour), "one", reportOf(run))
		if got := orders.Owners["rc_a"].ID; got != target[3] {
			t.Errorf("after %s the owner is %s, want %s: %v", lost, got, target[3], err)
		}
	}
}

func testHandovers(t *testing.T, store *Store) {
	s := newShelf(t, store)
	s.report(0, "one", reportOf(runOf("rc_a", "früher/cam", 0, "")))
	for i, name := range []string{"a_c/x", "abc", "a_c2", "a_c", "a_c/x/y", "früher"} {
		if v := s.create(1, fmt.Sprint("st_", i), name); v.Opens.IsZero() != (i < 3) {
			t.Errorf("%s opens at %v", name, v.Opens)
		}
	}
	var v Shared
	expect := func(at int, scopeRev uint64, pending, all int) {
		t.Helper()
		must(t, s.Inventory().SettleHandovers(t.Context(), minute(at), scopeRev))
		var err error
		v, err = s.SharedSince(t.Context(), v)
		must(t, err)
		if got := strings.Count(fmt.Sprint(v.Handovers), "true"); got != pending || len(v.Handovers) != all {
			t.Errorf("minute %d: %v, want %d, of which %d pending", at, v.Handovers, all, pending)
		}
	}
	expect(1, math.MaxUint64, 3, 3)
	expect(2, 1, 3, 3) // a relay is behind
	expect(3, v.Revisions.Scope, 0, 3)
	expect(25*60, math.MaxUint64, 0, 1) // the silent archive has a recording there
	s.report(26*60, "one", apitypes.ArchiveReport{Applied: v.Revisions.Routes})
	expect(26*60, math.MaxUint64, 0, 1) // a relay may not have heard of its withdrawal
	expect(26*60+1, math.MaxUint64, 0, 0)
	s.remove(27*60, "st_1")
	expect(28*60, math.MaxUint64, 0, 1)
	must(t, s.Inventory().ForgetArchive(t.Context(), "one"))
	expect(28*60, math.MaxUint64, 0, 0)
}

func testDeletionOrders(t *testing.T, store *Store) {
	s := newShelf(t, store)
	s.create(0, "st_a", "a")
	s.create(0, "st_b", "a/b")
	expect := func(orders apitypes.ArchiveOrders, want string) {
		t.Helper()
		if got := fmt.Sprint(orders.Delete); got != want {
			t.Errorf("orders %s, want %s", got, want)
		}
	}
	known := runOf("rc_known", "a", 1, "st_a")
	s.report(2, "one", reportOf(known, runOf("rc_below", "a/b", 1, "st_b")))
	if d, err := s.Inventory().OrderDeletion(t.Context(), minute(10), "st_a", "anna"); d.Runs != 1 || d.Bytes != 10 {
		t.Errorf("ordered %+v, %v", d, err)
	}
	wrongClock := runOf("rc_informed", "a", 5, "st_a")
	wrongClock.Owner.Rev = uint64(toMs(minute(10)))
	expect(s.report(20, "down", reportOf(runOf("rc_before", "a", 5, "st_a"), runOf("rc_after", "a", 15, "st_a"), wrongClock)), "map[rc_before:anna]")
	expect(s.report(20, "one", reportOf()), "map[rc_known:anna]")
	expect(s.report(20, "one", apitypes.ArchiveReport{Gone: []string{"rc_known"}}), "map[]")
	expect(s.report(30, "one", reportOf(known)), "map[rc_known:anna]") // its folder was restored from a copy

	must(t, s.RemoveAccount(t.Context(), minute(40), "tn_a"))
	for _, id := range []string{"tn_a", "st_b", "rc_after"} {
		if scope, err := s.Inventory().ScopeOf(t.Context(), id); scope != "tn_a" {
			t.Errorf("ScopeOf(%s) = %q, %v", id, scope, err)
		}
	}
	_, err := s.Inventory().OrderDeletion(t.Context(), minute(50), "tn_a", "bert")
	must(t, err)
	if all, err := s.Inventory().Archives(t.Context()); len(all) != 2 || all[0].Deleting != 3 || all[1].Deleting != 2 {
		t.Errorf("archives: %+v, %v", all, err)
	}
}

func testEpochs(t *testing.T, store *Store) {
	s := newShelf(t, store)
	a, b, c := runOf("rc_a", "a", 0, ""), runOf("rc_b", "b", 0, ""), runOf("rc_c", "c", 0, "")
	for i, step := range []struct {
		report apitypes.ArchiveReport
		seq    int64
		listed string
	}{
		{apitypes.ArchiveReport{Epoch: "x", Runs: []apitypes.ReportedRun{a, b}, Complete: true}, 1, "[rc_a rc_b]"},
		{apitypes.ArchiveReport{Epoch: "x", Seq: 1}, 1, "[rc_a rc_b]"},
		{apitypes.ArchiveReport{Epoch: "x", Seq: 7, Gone: []string{"rc_a"}}, 0, "[rc_a rc_b]"}, // the store is an older backup
		{apitypes.ArchiveReport{Epoch: "y", Runs: []apitypes.ReportedRun{c}}, 1, "[rc_a rc_b rc_c]"},
		{apitypes.ArchiveReport{Epoch: "y", Seq: 1, Runs: []apitypes.ReportedRun{b}, Complete: true}, 2, "[rc_b rc_c]"},
		{apitypes.ArchiveReport{Epoch: "y", Seq: 1, Runs: []apitypes.ReportedRun{b}, Complete: true}, 3, "[rc_b rc_c]"}, // the answer was lost
	} {
		if seq, listed := s.report(1, "one", step.report).Seq, fmt.Sprint(s.listed("")); seq != step.seq || listed != step.listed {
			t.Errorf("step %d: seq %d with %s, want %d with %s", i, seq, listed, step.seq, step.listed)
		}
	}
}
