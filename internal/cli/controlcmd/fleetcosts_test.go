package controlcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

func TestPrintCosts(t *testing.T) {
	day := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	var out strings.Builder
	err := printCosts(&out, apitypes.Costs{Currency: "EUR", From: day, To: day.AddDate(0, 1, 0), Cost: 4.02, Items: []apitypes.CostItem{
		{Day: day, Region: "us", Bytes: 40e9, Cost: 4, Accounts: []apitypes.CostShare{{Scope: "tn_a", Name: "Acme\x1b", Bytes: 40e9, Cost: 4, Share: 1}}},
		{From: "us-origin", To: "eu-origin", Bytes: 1e9, Cost: 0.02},
	}})
	if err == nil {
		err = printPresentCosts(&out, fleet.Overview{
			Currency: "EUR", Regions: []fleet.RegionFull{{ID: "us", CostPerHour: new(45.0)}}, Links: []fleet.Link{{From: "a", To: "b", CostPerHour: new(0.9)}, {From: "c", To: "b"}},
		})
	}
	const want = `DAY TRAFFIC ACCOUNT SHARE GB EUR 2026-12-01 viewers in us all 100% 40.000 4.00 2026-12-01 viewers in us "Acme\x1b" 100% 40.000 4.00` +
		` - eu-origin to us-origin all 100% 1.000 0.0200 4.02 EUR from 2026-12-01 until before 2027-01-01 TRAFFIC EUR AN HOUR viewers in us 45.00 b to a 0.90 all 45.90`
	if got := strings.Join(strings.Fields(out.String()), " "); err != nil || got != want {
		t.Errorf("printed (%v):\n%s", err, &out)
	}
}
