package control

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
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
	if *v.Regions[1].CostPerHour != 45 || v.CostPerHour() != (fleet.Cost{Amount: 45.9, UnpricedMbps: 100}) {
		t.Errorf("an hour costs %v in us and %v in all, want 45 and at least 45.90", *v.Regions[1].CostPerHour, v.CostPerHour())
	}
	signedIn, _ := http.NewRequest("GET", "/", nil)
	signedIn.SetBasicAuth("", testOperator)
	page := i.call("GET", "/operator/map", "", "", "Authorization", signedIn.Header.Get("Authorization")).want(200).body
	for _, text := range []string{"0.90 EUR an hour", "Viewers in us", ">45.00<", ">at least 45.90<", ">4.23<", "eu-origin → us-origin"} {
		if !strings.Contains(page, text) {
			t.Errorf("the map lacks %q", text)
		}
	}
}

// A price changes in the middle of a day, and then a region leaves the fleet.
func TestThePastKeepsItsCosts(t *testing.T) {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	i := start(t, cfg)
	edit := func(file string, changes int) {
		t.Helper()
		if err := errors.Join(os.WriteFile(cfg.FleetFile, []byte(file), 0o600), i.s.Reload(t.Context())); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the prices are saved", func() bool {
			h, err := i.s.costs.history(t.Context(), now(), now())
			return err == nil && len(h) == changes
		})
	}
	send := func(id string, at time.Time) {
		link := viewing("tn_a", "link"+id, at, 0)
		link.Kind, link.ReceivedBytes, link.Metered.Peer = sessionlog.Link, 10e9, "https://origin.eu.example/"
		i.upload("/v1/usage/running", "us-origin", link)
		i.upload("/v1/usage/running", "us-edge", viewing("tn_a", id, at, 100e9))
	}
	want := func(cost float64, unpriced int64) {
		t.Helper()
		for _, by := range []string{"", "day"} {
			if got := read[apitypes.Costs](i.call("GET", "/v1/costs?by="+by, testOperator, "").want(200)); got.Cost != cost || got.UnpricedBytes != unpriced {
				t.Errorf("by %q: %+v, want the cost %v and %d bytes without a price", by, got, cost, unpriced)
			}
		}
	}
	edit(pricedFleet, 1)
	send("earlier", now().AddDate(0, 0, -3))
	send("before", now())
	want(20.4, 0)
	edit(strings.NewReplacer(`"viewers":0.1`, `"viewers":0.01`, `"between_regions":0.02`, `"between_regions":0.2`).Replace(pricedFleet), 2)
	want(20.4, 0)
	send("after", now())
	send("late", now().AddDate(0, 0, -2))
	want(33.6, 0)

	edit(`{"home":"eu","regions":[{"id":"eu","origin":{"id":"eu-origin","url":"https://origin.eu.example","viewers":true}}],
		"prices_per_gb":{"currency":"EUR","between_regions":0.2}}`, 3)
	send("last", now())
	i.upload("/v1/usage/running", "eu-origin", viewing("tn_a", "unpriced", now(), 5e9))
	want(36.6, 5e9)
	i.stop()
	i = start(t, cfg)
	want(36.6, 5e9)
}

func TestOwnReadsAreNobodysViewers(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam"}`)
	for random, kind := range map[string]sessionlog.Kind{
		tokenid.ForEvents("x"): sessionlog.Publisher, tokenid.ForClip(tokenid.ForOperator("x")): sessionlog.Viewer, tokenid.ForClip(tokenid.PageThumbnail): sessionlog.Viewer,
	} {
		r := viewing(scope, random, now(), 1000)
		r.TokenID, r.Kind = tokenid.New(stream, random), kind
		i.upload("/v1/usage/running", "relay", r)
		i.upload("/v1/usage", "relay", r)
	}
	got := read[UsageDocumentBody](i.call("GET", "/v1/usage", key, "").want(200)).Usage
	if len(got) != 1 || got[0].Kind != "internal" || got[0].Sessions != 3 || got[0].SentBytes != 3000 {
		t.Errorf("usage %+v, want three internal sessions", got)
	}
	if used := read[apitypes.UsedAccountBody](i.call("GET", "/v1/accounts/"+scope, testOperator, "").want(200)); used.MonthBytes != 0 {
		t.Errorf("%d bytes count towards the quota", used.MonthBytes)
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
