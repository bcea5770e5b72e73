package fleet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

const pricedFleet = `{"home": "cloud", %s
	"prices_per_gb": {"currency": "USD", "viewers": 0.08, "from": {"host": {"viewers": 0.005}}},
	"regions": [
		{"id": "cloud", "origin": {"id": "cloud", "url": "https://a.example/", "viewers": true}},
		{"id": "commit", "prepaid": "100 Mbit/s", "origin": {"id": "commit", "url": "https://b.example/", "viewers": true},
			"edges": [{"id": "commit2", "url": "https://b2.example/"}]},
		{"id": "host", "capacity": "1 Gbit/s", "origin": {"id": "host", "url": "https://c.example/", "viewers": true}}]}`

func TestPricesOrderRegions(t *testing.T) {
	f, err := Parse(fmt.Appendf(nil, pricedFleet, `"latency_budget_ms": 25, "per_region": 1,`))
	if err != nil {
		t.Fatal(err)
	}
	s, now, seq := NewState(begin, f), begin, uint64(0)
	const silent = -1
	for _, step := range []struct {
		commit, commit2, host float64 // Mbit/s
		want, why             string
	}{
		{0, 0, silent, "commit 0, cloud 1, host 2, ", "host (no edge is up)"},
		{50, 49, 890, "commit 0, host 1, cloud 2, ", "commit (prepaid) host (0.005 USD a GB)"},
		{50, 50, 890, "host 0, cloud 1, commit 1, ", "commit (0.08 USD a GB)"},
		{50, 45, 900, "cloud 0, commit 0, host 1, ", "host (near its capacity)"},
		{50, 35, 850, "commit 0, cloud 1, host 2, ", ""},
		{50, silent, 800, "host 0, cloud 1, commit 1, ", ""},
		{0, 0, silent, "commit 0, cloud 1, ", ""},
	} {
		for range 10 {
			now, seq = now.Add(time.Second), seq+1
			for id, mbps := range map[string]float64{"cloud": 0, "commit": step.commit, "commit2": step.commit2, "host": step.host} {
				if mbps != silent {
					_, _ = s.Beat(now, heartbeat.Beat{Node: id, Seq: seq, RelayOK: true, SendMbps: mbps})
				}
			}
		}
		s.Replace(now, f)
		offer, got := s.Offer(now), ""
		for _, r := range offer.Relays {
			got += fmt.Sprintf("%s %d, ", r.Region, r.Tier)
		}
		if why := fmt.Sprint(s.Overview(now).PriceOrder); got != step.want || !strings.Contains(why, step.why) || offer.Steering.BudgetMs != 25 {
			t.Errorf("%v: %s%s", step, got, why)
		}
	}
}

func TestPricesSteerOnlyWithABudget(t *testing.T) {
	f, err := Parse(fmt.Appendf(nil, pricedFleet, ""))
	if err != nil || !strings.Contains(fmt.Sprint(f.Warnings), "no effect without latency_budget_ms") {
		t.Fatalf("%+v, %v", f, err)
	}
	s := NewState(begin, f)
	_, _ = s.Beat(begin, heartbeat.Beat{Node: "host", Seq: 1, RelayOK: true})
	if offer := s.Offer(begin); offer.Steering != nil || offer.Relays[0].Region != "cloud" {
		t.Errorf("%+v", offer)
	}
	for keys, want := range map[string]string{`"latency_budget_ms": 25, "selection": "measured",`: "needs selection", `"latency_budget_ms": 501,`: "500"} {
		if _, err := Parse(fmt.Appendf(nil, pricedFleet, keys)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s %v", keys, err)
		}
	}
}

func TestPrepaidAboveCapacity(t *testing.T) {
	for prepaid, want := range map[string]bool{"1 Gbit/s": false, "10 Gbit/s": true} {
		file := strings.Replace(pricedFleet, `"capacity"`, `"prepaid": "`+prepaid+`", "capacity"`, 1)
		f, err := Parse(fmt.Appendf(nil, file, `"latency_budget_ms": 25,`))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(f.Warnings); strings.Contains(got, "region host: prepaid is above") != want || strings.Contains(got, "region commit: prepaid") {
			t.Errorf("%s: warnings are %s", prepaid, got)
		}
	}
}

// What a near origin sends home is the traffic of a link, and takes nothing of the capacity for viewers.
func TestTrafficTowardsHome(t *testing.T) {
	f, err := Parse(fmt.Appendf(nil, strings.Replace(pricedFleet, "0.08,", `0.08, "between_regions": 0.02,`, 1), `"latency_budget_ms": 25, "near_origins": true,`))
	if err != nil {
		t.Fatal(err)
	}
	s, home := NewState(begin, f), heartbeat.PeerLink{URL: "https://a.example/", Up: true, Mbps: new(0.0), BackMbps: 800}
	_, _ = s.Beat(begin, heartbeat.Beat{Node: "host", Seq: 1, RelayOK: true, SendMbps: 1000, Links: []heartbeat.PeerLink{home}})
	v := s.Overview(begin)
	if got := fmt.Sprintf("%s %.2f %.2f", v.PriceOrder[0], *v.Regions[2].CostPerHour, v.CostPerHour().Amount); got != "host (0.005 USD a GB) 0.45 7.65" {
		t.Errorf("first region, cost of its viewers, and total: %s", got)
	}
	if paid := v.PaidLinks(); len(paid) != 1 || paid[0].To != "host" || *paid[0].CostPerHour != 7.2 {
		t.Errorf("%+v, want only what is pulled from host", paid)
	}
}

func TestRegionWithoutAPriceIsNotTheCheapest(t *testing.T) {
	f, err := Parse(fmt.Appendf(nil, strings.Replace(pricedFleet, `"viewers": 0.08,`, "", 1), `"latency_budget_ms": 25,`))
	if err != nil {
		t.Fatal(err)
	}
	s := NewState(begin, f)
	for _, id := range []string{"cloud", "host"} {
		_, _ = s.Beat(begin, heartbeat.Beat{Node: id, Seq: 1, RelayOK: true})
	}
	if got, want := fmt.Sprint(s.Overview(begin).PriceOrder), "[host (0.005 USD a GB) cloud (no price) commit (no edge is up)]"; got != want {
		t.Errorf("the order is %s, want %s", got, want)
	}
}

func TestHourlyCostWithoutAPrice(t *testing.T) {
	f, err := Parse(fmt.Appendf(nil, strings.Replace(pricedFleet, `"viewers": 0.08,`, "", 1), `"near_origins": true,`))
	if err != nil {
		t.Fatal(err)
	}
	s, home := NewState(begin, f), heartbeat.PeerLink{URL: "https://a.example/", Up: true, Mbps: new(5.0), BackMbps: 800}
	_, _ = s.Beat(begin, heartbeat.Beat{Node: "host", Seq: 1, RelayOK: true, SendMbps: 1000, Links: []heartbeat.PeerLink{home}})
	_, _ = s.Beat(begin, heartbeat.Beat{Node: "cloud", Seq: 1, RelayOK: true, SendMbps: 105})
	v := s.Overview(begin)
	v.AddServices(f, []Service{{Region: "cloud", SendMbps: 10}})
	if got, want := fmt.Sprint(v.CostPerHour(), ", ", v.CostPerHour().UnpricedMbps), "at least 0.45, 915"; got != want {
		t.Errorf("the total, and the Mbit/s that it lacks, are %s, want %s", got, want)
	}
	var got []string
	for _, l := range v.PaidLinks() {
		got = append(got, fmt.Sprint(l.To, " ", l.PerHour(), " ", l.UnpricedMbps))
	}
	if got, want := fmt.Sprint(got, v.Regions[0].PerHour(), v.Regions[1].PerHour()), "[cloud no price 5 host no price 800] no price 0.00"; got != want {
		t.Errorf("links, and two regions: %s, want %s", got, want)
	}
}
