package services

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// A failure that was open at a backup may have ended since. If it holds after the restore, the operator has to hear of it again.
func TestFailuresAreReportedAgainAfterARestore(t *testing.T) {
	judge := func(w *Alerts, now time.Time) []fleet.Alert {
		conditions, _ := w.JudgeConditions(now, []fleet.Raised{{Code: condition.CertificateNotRenewed, Node: "front", Role: fleet.FrontPart}}, true)
		shortages := w.JudgeShortages(now, ShortageAlerts(fleet.Alert{Node: "hls"}, []apitypes.Shortage{{Resource: "memory"}}))
		return slices.Concat(conditions, shortages, w.Judge(now, []fleet.Service{{ID: "ingest", Status: fleet.Down}}, "show"))
	}
	began := time.Date(2027, 1, 5, 12, 0, 0, 500_000_000, time.UTC)
	backedUp := judge(new(Alerts), began)
	if len(backedUp) != 4 {
		t.Fatalf("the first alerts are %v, want four", backedUp)
	}

	now := began.Add(time.Hour)
	restored := &Alerts{Restored: now}
	restored.MarkDelivered(backedUp)
	again := judge(restored, now)
	if !slices.EqualFunc(again, backedUp, func(a, b fleet.Alert) bool { return a.Type == b.Type && a.Seq > b.Seq }) {
		t.Errorf("after the restore the alerts are %v, want those of %v with higher numbers", again, backedUp)
	}

	restarted := &Alerts{Restored: now}
	restarted.MarkDelivered(slices.Concat(backedUp, again))
	if more := slices.Concat(judge(restored, now), judge(restarted, now)); len(more) > 0 {
		t.Errorf("%v are reported a third time", more)
	}
}
