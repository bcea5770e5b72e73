package control

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// A relay that starts again logs the last totals of its links. They add what had not been uploaded, once, and are no account's usage.
func TestLinksOfAnEarlierRunAreBooked(t *testing.T) {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	i := start(t, cfg)
	scope, _ := i.account()
	link := sessionlog.Record{
		ID: "run-1", At: now(), Started: now().Add(-time.Second), Scope: scope, Kind: sessionlog.Link, ReceivedBytes: 1000,
		Metered: &sessionlog.Metered{Peer: "https://origin.eu.example/"},
	}
	i.upload("/v1/usage/running", "us-origin", link)
	link.ReceivedBytes = 5000
	i.upload("/v1/usage", "us-origin", link)
	i.upload("/v1/usage", "us-origin", link)
	links := read[apitypes.Costs](i.call("GET", "/v1/costs", testOperator, "").want(200)).Items
	if len(links) != 1 || links[0].Bytes != 5000 || links[0].To != "eu-origin" {
		t.Errorf("the costs have %+v, want 5000 bytes on the link with eu-origin", links)
	}
	if got := read[UsageDocumentBody](i.call("GET", "/v1/usage?scope="+scope, testOperator, "").want(200)); len(got.Usage) > 0 {
		t.Errorf("the account has used %+v, want nothing", got.Usage)
	}
}
