package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestInventoryIsUploadedWhenThereIsAReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var runs []apitypes.ReportedRun
		var deletions map[string]string
		var failure error
		uploads, reports := 0, &reporter{Server: r.Server}
		send := func(_ context.Context, v apitypes.Inventory) (apitypes.ArchiveOrders, error) {
			uploads++
			runs = append(runs, v.Report.Runs...)
			if len(v.Report.Gone) > 0 {
				deletions = nil
			}
			return apitypes.ArchiveOrders{Seq: v.Report.Seq + 1, Timelines: true, Delete: deletions}, failure
		}
		expect := func(after string, want int) {
			t.Helper()
			synctest.Wait()
			uploads = 0
			if err := reports.report(t.Context(), send); !errors.Is(err, failure) || uploads != want {
				t.Errorf("after %s: %d uploads, want %d: %v", after, uploads, want, err)
			}
		}
		expect("the start", 1)
		expect("nothing", 0)
		time.Sleep(idleEvery)
		expect("a while", 1)

		p := r.publish("a/cam", "a", "run")
		p.send(2 * time.Second)
		expect("a new run", 1)
		expect("nothing", 0)

		r.applied.Add(1)
		deletions, failure = map[string]string{runs[0].ID: "an operator"}, errors.New("the store is down")
		expect("a new revision", 1)
		failure = nil
		expect("a failure", 2) // the order, and its confirmation
		if run := r.store.Run("a/cam", runs[0].Run); run != nil && !run.Deleted() {
			t.Error("the run is not deleted")
		}
	})
}
