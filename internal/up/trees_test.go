package up

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

func TestCheapestTrees(t *testing.T) {
	const withPrices = "[fleet]\nprices_per_gb = { currency = 'EUR', between_regions = 0.02 }\n"
	for setting, on := range map[string]bool{"": false, "cheapest_trees = false": false, "cheapest_trees = true": true, "cheapest_trees.budget_ms = 25": true} {
		_, p, err := load(Options{Folder: folderWith(t, withPrices+setting)})
		check(t, err)
		p.inner, err = p.freePorts()
		check(t, err)
		p.meterKey = "the meter key"
		for api, all := range map[string]map[string]plan.Layers{p.apiURL(): p.layers(), p.webURL(p.Port): p.standalone("/etc")} {
			check(t, validate(all).Err())
			_, content, err := all[plan.FleetPart].File(plan.FleetPart)
			check(t, err)
			f, err := fleet.Parse(content)
			check(t, err)
			limited := setting == "cheapest_trees.budget_ms = 25"
			if f.Currency != "EUR" || f.CheapestTrees != on || (f.TreeBudget == 25*time.Millisecond) != limited {
				t.Errorf("with %q the fleet file is %s", setting, content)
			}
			var want any
			if on {
				want = plan.PeersURL(api, apitypes.NodeToken(p.meterKey, f.Regions[0].Origin.URL))
			}
			if got := all[plan.RelayPart].Merged().Get("cluster.connect_api"); got != want {
				t.Errorf("with %q the relay asks %v for its peers, want %v", setting, got, want)
			}
		}
	}
	_, _, err := load(Options{Folder: folderWith(t, "[fleet]\ncheapest_trees = true")})
	wantError(t, err, "needs prices_per_gb")
}
