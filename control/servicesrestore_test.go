package control

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Services keep their rules while the API's store is empty, so those differ from the store's until it is restored.
func TestEmptyStoreDoesNotOutdateServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		kept := apitypes.ServiceReport{Kind: "hls", ScopeRev: new(uint64(7)), RulesRev: new(uint64(7))}
		m.services["follows"], m.services["stuck"] = kept, kept
		m.reportService("gone", kept)
		m.wait(20)
		const gone = "gone #0: it does not report"
		m.expectActive(gone)

		m.account()
		m.wait(8)
		m.expectActive(gone)
		newest := m.s.docs.Snapshot().Revisions
		m.services["follows"] = apitypes.ServiceReport{Kind: "hls", ScopeRev: &newest.Scope, RulesRev: &newest.Routes}
		m.wait(4)
		m.expectActive(gone, "stuck #0: its rules are out of date")
	})
}

// A service that was down at the backup may work after the restore.
func TestServicesHaveTimeToReportAfterARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		m.reportService("back", anIngest)
		m.reportService("gone", anArchive)
		m.wait(14)
		m.expectActive("back #0: it does not report", "gone #0: it does not report")
		done, cancel := context.WithCancel(t.Context())
		cancel()
		_ = m.s.alerts.Run(done) // it saves them and returns
		var backup bytes.Buffer
		if err := m.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
			t.Fatal(err)
		}
		m.stop()

		time.Sleep(time.Hour)
		cfg := m.s.cfg
		cfg.Store = restored(t, backup.Bytes())
		m = startMembers(t, cfg)
		alerts := func(about string) int { return strings.Count(m.log.String(), "type=service.down node="+about) }
		if m.wait(6); alerts("") > 0 {
			t.Errorf("alerts before the services could report:\n%s", m.log)
		}
		m.services["back"] = anIngest
		if m.wait(8); alerts("back") != 0 || alerts("gone") != 1 {
			t.Errorf("want one alert, about the service that stays away:\n%s", m.log)
		}
	})
}
