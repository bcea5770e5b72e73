package control

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

const pricedFleet = `{"home":"eu","down_after_s":600,"regions":[
	{"id":"eu","origin":{"id":"eu-origin","url":"https://origin.eu.example"},"edges":[{"id":"eu-edge","url":"https://edge.eu.example"}]},
	{"id":"us","origin":{"id":"us-origin","url":"https://origin.us.example"},"edges":[{"id":"us-edge","url":"https://edge.us.example"}]}],
	"prices_per_gb":{"currency":"EUR","viewers":0.08,"between_regions":0.02,"from":{"us":{"viewers":0.1,"between_regions":0.05}}}}`

func TestCosts(t *testing.T) {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	i := start(t, cfg)
	acme := read[Account](i.call("POST", "/v1/accounts", testOperator, `{"name":"<Acme>"}`).want(201)).Scope
	day := now().Truncate(24*time.Hour).AddDate(0, 0, -1)
	link := func(scope string, sent, received uint64) sessionlog.Record {
		r := viewing(scope, "link"+scope, day.Add(time.Hour), sent)
		r.Kind, r.ReceivedBytes, r.Metered.Peer = sessionlog.Link, received, "http://origin.eu.example:443/"
		return r
	}
	i.upload("/v1/usage/running", "us-edge", viewing(acme, "a", day.Add(time.Hour), 30e9), viewing("tn_b", "b", day.Add(time.Hour), 10e9))
	i.upload("/v1/usage/running", "us-origin", link(acme, 0, 9e9), link("", 1e9, 0))

	got := read[apitypes.Costs](i.call("GET", "/v1/costs?by=day,account", testOperator, "").want(200))
	want := []apitypes.CostItem{
		{Day: day, Region: "us", Bytes: 40e9, Cost: 4, Accounts: []apitypes.CostShare{
			{Scope: acme, Name: "<Acme>", Bytes: 30e9, Cost: 3, Share: 0.75}, {Scope: "tn_b", Bytes: 10e9, Cost: 1, Share: 0.25}}},
		{Day: day, From: "us-origin", To: "eu-origin", Bytes: 10e9, Cost: 0.23, Accounts: []apitypes.CostShare{
			{Scope: acme, Name: "<Acme>", Bytes: 9e9, Cost: 0.18, Share: 0.9}, {Bytes: 1e9, Cost: 0.05, Share: 0.1}}},
	}
	if diff := cmp.Diff(want, got.Items); diff != "" || got.Cost != 4.23 || got.Currency != "EUR" {
		t.Errorf("%v %s (-want +got):\n%s", got.Cost, got.Currency, diff)
	}
	i.call("GET", "/v1/costs?by=hour", testOperator, "").want(400)

	// The edge sends 1,000 Mbit/s, which is 450 GB an hour; its origin pulls a tenth of that and passes it on.
	for _, b := range []heartbeat.Beat{
		{Node: "us-edge", SendMbps: 1000, Links: []heartbeat.PeerLink{{URL: "https://origin.us.example/", Up: true, Mbps: new(100.0)}}},
		{Node: "us-origin", SendMbps: 100, Links: []heartbeat.PeerLink{{URL: "https://origin.eu.example/", Up: true, Mbps: new(100.0)}}},
	} {
		b.Seq, b.RelayOK = 1, true
		body, _ := json.Marshal(b)
		i.call("POST", "/v1/fleet/heartbeat", testMeter, string(body)).want(200)
	}
	v := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200))
	if *v.Regions[1].CostPerHour != 45 || v.CostPerHour() != 45.9 {
		t.Errorf("an hour costs %v in us and %v in all, want 45 and 45.9", *v.Regions[1].CostPerHour, v.CostPerHour())
	}
	signedIn, _ := http.NewRequest("GET", "/", nil)
	signedIn.SetBasicAuth("", testOperator)
	page := i.call("GET", "/operator/map", "", "", "Authorization", signedIn.Header.Get("Authorization")).want(200).body
	for _, text := range []string{"0.90 EUR an hour", "Viewers in us", ">45.00<", ">4.23<", "eu-origin → us-origin"} {
		if !strings.Contains(page, text) {
			t.Errorf("the map lacks %q", text)
		}
	}
}

func TestCostsWithoutPrices(t *testing.T) {
	cfg := settings(t)
	file, _ := bigFleet(1)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", file)
	if a := start(t, cfg).call("GET", "/v1/costs", testOperator, "").want(404); !strings.Contains(a.body, "prices_per_gb") {
		t.Error(a.body)
	}
}
