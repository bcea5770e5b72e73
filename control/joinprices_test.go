package control

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// joinWith lets a relay join with the ticket for an invitation, and returns its key.
func (i *instance) joinWith(invitation, host string) string {
	i.t.Helper()
	r := i.applicant("unused", host)
	r.Ticket = read[apitypes.Invitation](i.call("POST", "/v1/members/tickets", testOperator, invitation).want(201)).Ticket
	i.joinAs(r).want(200)
	return r.Key
}

func TestPricesOfMembersReachEveryInstance(t *testing.T) {
	testtool.Slow(t)
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	cfg.Store = testpostgres.Start(t).Database()
	first, second := start(t, cfg), start(t, cfg)
	expect := func(when string, link, viewers float64, within *float64) {
		t.Helper()
		for _, i := range []*instance{first, second} {
			eventually(t, "the prices "+when, func() bool {
				f := i.s.tracker.Fleet()
				return f.RegionOf("b") == "hub" && reflect.DeepEqual(
					[]*float64{f.LinkPrice("a", "us-origin"), f.ViewerPrice("hub"), f.LinkPrice("a", "b"), f.LinkPrice("us-origin", "a")},
					[]*float64{&link, &viewers, within, new(0.05)})
			})
		}
	}
	first.joinWith(`{"region":"hub","prices_per_gb":{"between_regions":0,"within_region":0.003}}`, "a.example")
	second.joinWith(`{"region":"hub"}`, "b.example")
	expect("of the invitation", 0, 0.08, new(0.003))
	second.call("PATCH", "/v1/prices/hub", testOperator, `{"viewers":0.01}`).want(204)
	expect("after a change", 0, 0.01, new(0.003))
	first.call("DELETE", "/v1/prices/hub", testOperator, "").want(204)
	expect("of the file", 0.02, 0.08, nil)

	trail := first.call("GET", "/v1/changes", testOperator, "").want(200).body
	for _, entry := range []string{`"within_region":0.003`, `"call":"set-prices","target":"prices/hub"`, `{"viewers":0.01}`, `"call":"clear-prices"`} {
		if !strings.Contains(trail, entry) {
			t.Errorf("the audit trail lacks %s:\n%s", entry, trail)
		}
	}
}

func TestPricesOfMembersRefused(t *testing.T) {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	i := start(t, cfg)
	memberKey := i.joinWith(`{"region":"hub","prices_per_gb":{"viewers":1}}`, "a.example")
	_, accountKey := i.account()
	for _, key := range []string{"", memberKey, accountKey, testMeter} {
		i.call("GET", "/v1/prices", key, "").want(401)
		i.call("PATCH", "/v1/prices/hub", key, `{"viewers":0}`).want(401)
		i.call("DELETE", "/v1/prices/hub", key, "").want(401)
	}
	if got := i.call("POST", "/v1/members/check-in", memberKey, "{}").want(200).body; strings.Contains(got, "prices") {
		t.Errorf("a member is told %s", got)
	}
	for _, prices := range []string{`{"viewers":-1}`, `{"between_regions":1e10}`, `{"within_region":"1"}`, `{"viewer":1}`} {
		i.call("PATCH", "/v1/prices/hub", testOperator, prices).want(400)
		i.call("POST", "/v1/members/tickets", testOperator, `{"region":"hub","prices_per_gb":`+prices+`}`).want(400)
	}
	i.call("PATCH", "/v1/prices/hub", testOperator, `{}`).want(422)
	i.call("PATCH", "/v1/prices/hob", testOperator, `{"viewers":0}`).want(404)
	i.call("DELETE", "/v1/prices/hob", testOperator, "").want(404)
	if got := *i.s.tracker.Fleet().ViewerPrice("hub"); got != 1 {
		t.Errorf("refused calls have changed the price to %v", got)
	}

	for advice, i := range map[string]*instance{"prices_per_gb.from.us": i, "currency": start(t, fleetSettings(t))} {
		for _, refusal := range []answer{
			i.call("PATCH", "/v1/prices/us", testOperator, `{"viewers":0}`),
			i.call("POST", "/v1/members/tickets", testOperator, `{"region":"us","prices_per_gb":{"viewers":0}}`),
		} {
			if !strings.Contains(refusal.want(409).body, advice) {
				t.Errorf("%s does not mention %s", refusal.body, advice)
			}
		}
	}
	start(t, settings(t)).call("PATCH", "/v1/prices/hub", testOperator, `{"viewers":0}`).want(404)
}

func TestMemberForTransit(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	i.call("POST", "/v1/members/tickets", testOperator, `{"region":"west","transit":true}`).want(409)
	hubKey := i.joinWith(`{"region":"hub","transit":true}`, "hub.example")
	i.call("POST", "/v1/members/tickets", testOperator, `{"region":"hub"}`).want(409)
	i.beatAll(1)
	i.beatWith(hubKey, "hub").want(200)
	if got := i.offered(key, stream); !slices.Equal(got, []string{"east-edge1", "west-edge1"}) {
		t.Errorf("viewers are offered %v", got)
	}
	v := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200))
	if hub := v.Regions[2]; v.Condition != fleet.Up || hub.Condition != fleet.Up || hub.Edges != 0 {
		t.Errorf("the fleet is %s, and the hub %+v", v.Condition, hub)
	}
	if page := i.call("GET", "/status", "", "").want(200).body; !strings.Contains(page, "Passes streams on") || strings.Contains(page, "0 of 0") {
		t.Errorf("the status page is\n%s", page)
	}
}
