package control

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func shortOf(resource string, scopes ...string) apitypes.ServiceReport {
	r := anIngest
	for _, scope := range scopes {
		r.Shortages = append(r.Shortages, apitypes.Shortage{Resource: resource, Scope: scope})
	}
	return r
}

func TestShortageAlertNamesTheAccount(t *testing.T) {
	in := new(inbox)
	hook := httptest.NewServer(in)
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	i := start(t, cfg)
	scope := read[struct{ Scope string }](i.call("POST", "/v1/accounts", testOperator, `{"name":"Example TV"}`).want(201)).Scope
	want := func(node, region, role, resource string) string {
		return fmt.Sprintf(`"node":%q,"region":%q,"role":%q,"scope":%q,"reason":"it has run out of %s","resource":%[5]q,"account":"Example TV",`,
			node, region, role, scope, resource)
	}
	ingest, front := shortOf("encoders", scope), shortOf("connections", scope)
	ingest.Region, front.Region, front.Kind = "west", "east", apitypes.FrontService
	var seq uint64
	eventually(t, "an alert for each part", func() bool {
		seq++
		i.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq, RelayOK: true, Shortages: shortOf("cache", scope).Shortages})
		i.reportService("in", ingest)
		i.reportService("front", front)
		return in.has(want("east-edge1", "east", "relay", "cache")) == 1 && in.has(want("in", "west", "ingest", "encoders")) == 1 &&
			in.has(want("front", "east", "front", "connections")) == 1
	})
	if !strings.Contains(i.log.String(), "root="+scope+` reason="it has run out of cache" name="Example TV"`) {
		t.Errorf("the log does not name the account:\n%s", i.log)
	}
	if v := i.fleetOverview(); len(v.Services) != 1 || v.Ongoing[0].Account != "Example TV" {
		t.Errorf("services %+v, active alerts %+v; want the ingest alone, and the account's name", v.Services, v.Ongoing)
	}
	i.call("POST", "/v1/fleet/alerts/"+scope+"/acknowledge", testOperator, "").want(204)
}

func TestShortageAlertDoesNotFlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		for range 5 {
			m.services["in"] = shortOf("encoders", "tn_a")
			m.wait(2)
			m.services["in"] = anIngest
			m.wait(50)
		}
		const active = "tn_a #0: it has run out of encoders"
		m.expectActive(active)
		m.services["in"] = shortOf("encoders", "tn_a")
		m.restart()
		m.wait(70)
		m.expectActive(active)
		m.services["in"] = anIngest
		m.wait(60)
		m.expectActive()
		if log := m.log.String(); strings.Count(log, "type=shortage.") != 1 || !strings.Contains(log, "type=shortage.ended") {
			t.Errorf("want only the end after the restart:\n%s", log)
		}
		m.services["in"] = shortOf("encoders", "tn_a")
		m.wait(2)
		m.expectActive("tn_a #2: it has run out of encoders")
	})
}

func TestShortageAlertsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		for round := range 4 {
			var scopes []string
			for n := range apitypes.MaxShortages {
				scopes = append(scopes, fmt.Sprintf("tn_%d_%d", round, n))
			}
			m.services["noisy"] = shortOf("memory", scopes...)
			m.wait(2)
		}
		m.services["other"] = shortOf("memory", "tn_other")
		m.wait(2)
		if got := m.fleetOverview().Ongoing; len(got) != apitypes.MaxShortages+1 || got[0].Scope != "tn_other" {
			t.Errorf("%d active alerts, want %d of one part and the newest of the other", len(got), apitypes.MaxShortages)
		}
	})
}
