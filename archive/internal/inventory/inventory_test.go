package inventory

import (
	"fmt"
	"log/slog"
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestReportsNameOnlyWhatHasChanged(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := store.Open(t.Context(), t.TempDir(), store.Options{Log: slog.New(slog.DiscardHandler), Sync: func(*os.File) error { return nil }})
	must(err)
	defer func() { must(s.Close()) }()
	for i := range apitypes.MaxReported + 3 {
		_, err := s.Begin("a/cam", fmt.Sprint(i))
		must(err)
	}
	e := Begin(s.All())
	expect := func(runs, gone int, complete, behind bool) {
		t.Helper()
		e.Report() // whose answer is lost
		r := e.Report()
		if e.Acknowledged(r, apitypes.ArchiveOrders{Seq: r.Seq + 1, Timelines: true}); len(r.Runs) != runs || len(r.Gone) != gone || r.Complete != complete || e.Behind() != behind {
			t.Errorf("%d runs, %d gone, complete %t, behind %t", len(r.Runs), len(r.Gone), r.Complete, e.Behind())
		}
	}
	expect(apitypes.MaxReported, 0, false, true)
	expect(3, 0, true, false)
	must(s.Run("a/cam", "1").End())
	must(s.Run("a/cam", "2").EditProvenance(func(p *store.Provenance) { p.Paused = true }))
	expect(2, 0, false, false)
	must(s.Delete(t.Context(), s.Run("a/cam", "1"), "anna"))
	e.Scan(s.All())
	expect(0, 1, false, false)
	e.Scan(s.All())
	expect(0, 0, false, false)
}
