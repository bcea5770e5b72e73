package democmd

import (
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// hub is the id of the demo's transit region, and of its one relay.
const hub = "hub"

// tariff returns the made-up prices of the demo. The direct link starts out cheaper than the way through the hub.
func (d *demoRun) tariff() *demo.Tariff {
	ocean := fleet.Pair("eu", "us")
	return &demo.Tariff{
		Adjustable: ocean,
		Prices:     demo.Prices{ocean: 3, fleet.Pair("eu", hub): 2, fleet.Pair(hub, "us"): 3},
		Save:       func(p demo.Prices) error { return d.write(plan.FleetPart, d.fleetFile(p)) },
	}
}

// fleetFile returns the fleet file with some prices.
func (d *demoRun) fleetFile(prices demo.Prices) plan.Layers {
	settings := plan.Values{"cheapest_trees": true, "prices_per_gb.currency": "USD"}
	for ends, cents := range prices {
		settings["prices_per_gb.from."+ends[0]+".to."+ends[1]] = float64(cents) / 100
		settings["prices_per_gb.from."+ends[1]+".to."+ends[0]] = float64(cents) / 100
	}
	transit := plan.Region{ID: hub, Origin: d.relay(hub).Relay, Transit: true}
	return d.plan.Fleet(d.region("eu"), d.region("us"), transit).With(settings)
}
