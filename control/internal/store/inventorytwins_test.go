package store

import (
	"errors"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func ofTwin(run apitypes.ReportedRun) apitypes.ReportedRun {
	run.OfTwin = true
	return run
}

// reportAsTwin sends the report of "one" or "two".
func (s theatre) reportAsTwin(at int, archive string, r apitypes.ArchiveReport) apitypes.ArchiveOrders {
	r.Twins = slices.DeleteFunc([]string{"one", "two"}, func(id string) bool { return id == archive })
	return s.report(at, archive, r)
}

// expectStored demands the list of runs, and that each is billed once.
func (s theatre) expectStored(ids ...string) {
	s.t.Helper()
	bytes, err := s.Ledger().StoredBytes(s.t.Context(), ledger.Query{Scope: "tn_a"})
	must(s.t, err)
	if got := s.listed(""); !slices.Equal(got, ids) || bytes != int64(10*len(ids)) {
		s.t.Errorf("listed %v with %d bytes, want %v", got, bytes, ids)
	}
}

// loseFirstTwin has "one" fall silent at minute 10 of a show, which "two" records to its end.
func (s theatre) loseFirstTwin() (a, b apitypes.ReportedRun, last apitypes.ArchiveOrders) {
	last = s.reportAsTwin(10, "one", reportOf(aired("rc_a", "show", 0, 10, "live")))
	s.reportAsTwin(10, "two", reportOf(ofTwin(aired("rc_a", "show", 0, 9, "live"))))
	s.expect(10, "live 0-10, 10 min in 1 at one")
	s.expectStored("rc_a")
	a, b = aired("rc_a", "show", 0, 10, "ended"), aired("rc_b", "show", 10, 20, "ended")
	s.reportAsTwin(11, "two", reportOf(ofTwin(a), aired("rc_b", "show", 10, 11, "live")))
	s.reportAsTwin(20, "two", reportOf(b))
	s.expect(20, "ended 0-20, 20 min in 2 at two")
	s.expectStored("rc_a", "rc_b")
	if run, archives, err := s.Inventory().Locate(s.t.Context(), "rc_a"); err != nil || run.Live || !slices.Equal(archives, []string{"two"}) {
		s.t.Errorf("the run that was cut off is %+v at %v, %v", run, archives, err)
	}
	return a, b, last
}

func testTwinReturns(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	a, b, last := s.loseFirstTwin()
	if orders := s.reportAsTwin(30, "one", apitypes.ArchiveReport{Seq: last.Seq}); orders.Seq != 0 {
		t.Error("the archive that has returned is not asked for all its runs")
	}
	s.reportAsTwin(30, "two", reportOf())
	s.reportAsTwin(30, "one", restarted("again", a, ofTwin(b)))
	s.expect(30, "ended 0-20, 20 min in 2 at one")
	s.expectEvents("ended 0-20, 20 min in 2 at two")
	s.expectStored("rc_a", "rc_b")

	deleted, err := s.Inventory().OrderTimelineDeletion(t.Context(), minute(31), idOf("show"), "test")
	if must(t, err); deleted != (apitypes.DeletedRecordings{Runs: 2, Bytes: 20}) {
		t.Errorf("deleted %+v", deleted)
	}
	for archive, epoch := range map[string]string{"one": "again", "two": ""} {
		if orders := s.reportAsTwin(31, archive, apitypes.ArchiveReport{Epoch: epoch}); len(orders.Delete) != 2 {
			t.Errorf("%s is to delete %v", archive, orders.Delete)
		}
	}
}

func testTwinIsLost(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	s.loseFirstTwin()
	s.reportAsTwin(30, "two", apitypes.ArchiveReport{Gone: []string{"rc_a"}}) // by retention
	s.expectStored("rc_b")
	if _, _, err := s.Inventory().Locate(t.Context(), "rc_a"); !errors.Is(err, ErrNotFound) {
		t.Errorf("the run that has expired: %v", err)
	}
}

func testTwinIsForgotten(t *testing.T, store *Store) {
	s := newTheatre(t, store)
	s.loseFirstTwin()
	must(t, s.Inventory().ForgetArchive(t.Context(), "one"))
	s.expect(30, "ended 0-20, 20 min in 2 at two")
	s.expectStored("rc_a", "rc_b")
}
