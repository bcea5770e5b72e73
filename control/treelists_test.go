package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// reportRate tells the API that a publisher has sent to a relay at some Mbit/s for the last ten seconds.
func (f *treeFleet) reportRate(publisher, relay string, mbps uint64) {
	f.upload("/v1/usage/running", relay, sessionlog.Record{
		ID: relay + time.Now().String(), At: time.Now(), DurationSeconds: 10, Scope: f.scope, TokenID: publisher,
		Kind: sessionlog.Publisher, ReceivedBytes: mbps * 10e6 / 8,
	})
}

func TestNothingChangesWithoutCheapestTrees(t *testing.T) {
	simulateTrees(t, hubFleet(""), func(t *testing.T, f *treeFleet) {
		f.goLive()
		f.pass(untilPlanned)
		const released = `{"version":2,"peers":[{"url":"https://east.example/","cost":1,"egress":1}]}` + "\n"
		if got := f.listOf("west").body; got != released {
			t.Errorf("the list of an origin is %s, want %s", got, released)
		}
		beat := fmt.Sprintf(`{"node":"hub","seq":100,"relay_ok":true,"relay_trees":true,"scope_rev":%d}`, f.beats["hub"].ScopeRev)
		reply := f.call("POST", "/v1/fleet/heartbeat", testMeter, beat).want(200)
		fields := slices.Sorted(maps.Keys(read[map[string]any](reply)))
		if want := []string{"ack", "next_s", "store"}; !slices.Equal(fields, want) {
			t.Errorf("the reply to a heartbeat has %v, want %v", fields, want)
		}
		if status := f.fleetOverview().CheapestTrees; status != nil || f.s.planning.Issued() > 0 {
			t.Errorf("there is a plan: %+v", status)
		}
		f.call("GET", "/v1/fleet/tree?stream="+f.streamID, testOperator, "").want(404)
	})
}

func TestOnlyOriginsThatFollowPlansGetTrees(t *testing.T) {
	simulateTrees(t, hubFleet(""), func(t *testing.T, f *treeFleet) {
		f.beats["south"].RelayTrees = false
		f.goLive()
		f.connect("viewer", "south")
		f.pass(untilPlanned)
		before := f.lists()
		f.restartWith(hubFleet(withTrees))
		f.pass(untilPlanned)

		f.expectParents("with the key", "east", throughHub)
		for _, id := range []string{"edge", "south"} {
			if got := f.listOf(id).body; got != before[id] || f.replies[id].Probe != nil {
				t.Errorf("%s gets %s and probes %v, want %s and none", id, got, f.replies[id].Probe, before[id])
			}
		}
		list := f.listOf("asia")
		if got, want := dials(list), []string{"east", "west", "south", "hub"}; !slices.Equal(got, want) {
			t.Fatalf("asia dials %v, want %v", got, want)
		}
		doc := read[meshDocument](list)
		if spare, tree := doc.Peers[1], doc.Peers[3]; doc.RefreshS != 5 || tree.Cost != spare.Cost {
			t.Errorf("asia gets %s, want a refresh every 5 s, and the hub at the price of a spare link", list.body)
		}
		if got, want := doc.Trees.Relays["hub"], (treelist.TreeRelay{URL: relayURL("hub"), ID: 7}); got != want {
			t.Errorf("the hub is named as %+v, want %+v", got, want)
		}
		if got := f.planStatus().Warnings; len(got) != 1 || !strings.HasPrefix(got[0], "region south is in no tree") {
			t.Errorf("the warnings are %q, want one about the south", got)
		}
	})
}

func TestOperatorsSeeThePlan(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
		if status := f.planStatus(); status.Issued != nil {
			t.Errorf("before the first plan: %+v", status)
		}
		publisher := f.goLive()
		f.pass(untilPlanned)
		f.reportRate(publisher, "east", 8) // 3.6 GB an hour
		f.pass(2 * watchPeriod)
		status := f.planStatus()
		perHour := apitypes.LinkCosts{Planned: 39.6, Cheapest: 39.6, FromHome: 64.8}
		if status.PerHour != perHour || status.Streams != 1 || status.OwnTrees != 1 || status.Issued == nil || status.BudgetMs != nil {
			t.Errorf("the status is %+v, want one stream with its own tree at %+v", status, perHour)
		}
		want := apitypes.StreamTree{
			Stream: f.streamID, Source: "east", Own: true, Currency: "USD", PerGB: 11, FromHome: 18,
			Links: []apitypes.TreeLink{
				{From: "east", To: "hub", PerGB: 9, Waypoint: true}, {From: "hub", To: "asia", PerGB: 1}, {From: "hub", To: "north", PerGB: 1},
			},
		}
		if diff := cmp.Diff(want, f.streamTree()); diff != "" {
			t.Errorf("the tree of the stream (-want +got):\n%s", diff)
		}
		f.call("GET", "/v1/fleet/tree?stream="+f.streamID, f.key, "").want(401)
		f.call("GET", "/v1/fleet/tree?stream=st_unknown", testOperator, "").want(404)
		f.streamID = f.stream(f.key, `{"namespace":"idle"}`)
		if got := f.streamTree(); got.Skipped != "it has no publisher" || len(got.Links) > 0 {
			t.Errorf("the tree of an idle stream is %+v", got)
		}
	})
}

func TestProbesOpenTheWayWithinABudget(t *testing.T) {
	const keys = `"cheapest_trees":{"budget_ms":25},"round_trips_ms":{"east":{"hub":20}},`
	simulateTrees(t, hubFleet(keys), func(t *testing.T, f *treeFleet) {
		f.goLive()
		f.connect("viewer", "south")
		f.pass(untilPlanned)
		f.expectParents("without round trips", "east", "asia<east north<east")
		if got := f.planStatus(); len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], "link: 14;") || *got.BudgetMs != 25 {
			t.Errorf("the status is %+v, want a warning about 14 pairs", got)
		}
		want := []string{relayURL("west"), relayURL("south"), relayURL("north"), relayURL("asia")}
		if got := f.replies["hub"].Probe; !slices.Equal(got, want) {
			t.Errorf("the hub is to probe %v, want %v", got, want)
		}

		for id, b := range f.beats {
			b.RoundTrips = make(map[string]float64)
			for _, url := range f.replies[id].Probe {
				b.RoundTrips[url] = 100
			}
		}
		f.beats["hub"].RoundTrips[relayURL("asia")] = 140 // 10 + 70 ms through the hub, against 50 ms
		f.pass(time.Minute)
		f.expectParents("with round trips", "east", "asia<east hub<east north<hub")
		for id, reply := range f.replies {
			if reply.Probe != nil {
				t.Errorf("%s is still to probe %v", id, reply.Probe)
			}
		}
		links := f.streamTree().Links
		north := links[slices.IndexFunc(links, func(l apitypes.TreeLink) bool { return l.To == "north" })]
		if north.DelayMs == nil || *north.DelayMs != 60 || *north.LateMs != 10 {
			t.Errorf("the link to the north is %+v, want a delay of 60 ms, which is 10 ms late", north)
		}

		before := f.lists()
		f.restartWith(hubFleet(keys))
		for _, b := range f.beats {
			b.RoundTrips = nil
		}
		f.pass(untilPlanned)
		if diff := cmp.Diff(before, f.lists()); diff != "" {
			t.Errorf("a restart has forgotten the round trips (-before +after):\n%s", diff)
		}
	})
}

func TestTreesBeginAtNearOrigins(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees+`"near_origins":true,`), func(t *testing.T, f *treeFleet) {
		f.addStream(`,"region":"south"`)
		publisher := f.connect("publisher", "east", "west", "south")
		viewer := f.connect("viewer", "north")
		f.connect("viewer", "asia")
		f.pass(untilPlanned)
		f.expectParents("from the region of the stream", "south", "asia<hub hub<south north<hub")

		sendTo := func(relay string) {
			for range untilPlanned / watchPeriod {
				f.reportRate(publisher, relay, 2)
				f.pass(watchPeriod)
			}
			if got := f.streamTree(); got.Source != relay {
				t.Errorf("the publisher sends to %s, and the tree is %+v", relay, got)
			}
		}
		sendTo("west") // as if its token named that region
		f.expectParents("from where the publisher sends", "west", "asia<hub hub<west north<hub")

		f.beats["north"].Live.Added = slices.DeleteFunc(f.beats["north"].Live.Added, func(id string) bool { return id == viewer })
		sendTo("east") // to one region the default tree is the cheapest
		if got := f.streamTree(); got.Own || got.PerGB != 9 {
			t.Errorf("the tree to one region is %+v, want the direct link", got)
		}
	})
}

func TestJoinedHubDialsThoseThatPullFromIt(t *testing.T) {
	file := `{"home":"east",` + withTrees + `"prices_per_gb":{"currency":"USD","between_regions":9},"regions":[` + fiveRegions + `]}`
	simulateTrees(t, file, func(t *testing.T, f *treeFleet) {
		f.keys["hub"] = f.joinWith(`{"region":"hub","transit":true,"prices_per_gb":{"between_regions":1}}`, "hub.example")
		f.goLive()
		f.pass(untilPlanned)
		f.expectParents("with a joined hub", "east", throughHub)
		for _, id := range hubRelays {
			if slices.Contains(dials(f.listOf(id)), "hub") || slices.Contains(f.replies[id].Probe, relayURL("hub")) {
				t.Errorf("%s is told to call the joined relay", id)
			}
		}
		if got := dials(f.listOf("hub")); !slices.Contains(got, "north") || !slices.Contains(got, "asia") {
			t.Errorf("the hub dials %v, want also north and asia", got)
		}
		if got := read[meshDocument](f.listOf("asia")).Trees.Relays["hub"]; got.ID != 7 {
			t.Errorf("the hub is named as %+v, want its hop id", got)
		}
	})
}

func TestProtectedStreamsGetNoTree(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
		f.goLive()
		f.call("PATCH", "/v1/streams/"+f.streamID, f.key, `{"protected":true}`).want(200)
		f.pass(untilPlanned)
		f.expectParents("while it is protected", "east", "asia<east north<east")
		if tree, status := f.streamTree(), f.planStatus(); !strings.HasPrefix(tree.Skipped, "it is protected") || status.Streams > 0 {
			t.Errorf("its tree is %+v, and the status %+v", tree, status)
		}
		f.call("PATCH", "/v1/streams/"+f.streamID, f.key, `{"protected":false}`).want(200)
		f.pass(2 * watchPeriod)
		f.expectParents("once it is not", "east", throughHub)
	})
}

func TestNothingWaitsForThePlanner(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
		f.pass(untilPlanned)
		f.stopPlanner() // to everything else, that is a planner that takes for ever
		f.pass(untilPlanned)
		f.goLive()
		f.pass(2 * watchPeriod)
		if status := f.streamStatus(f.key, f.streamID); !status.Live || status.Viewers != 2 {
			t.Errorf("the status of the stream is %+v, want live with 2 viewers", status)
		}
		f.expectParents("meanwhile", "east", "asia<east north<east")
		f.startPlanner()
		f.pass(watchPeriod)
		f.expectParents("afterwards", "east", throughHub)
	})
}

func TestAStreamFromANewSourceSaysThatItHasNoTreeYet(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
		f.addStream("")
		f.connect("viewer", "north")
		f.pass(untilPlanned)
		f.stopPlanner()
		f.connect("publisher", "west")
		f.pass(watchPeriod)
		if got := f.streamTree(); got.Source != "west" || got.Skipped == "" {
			t.Errorf("before the next plan the tree is %+v, want the reason why there is none", got)
		}
	})
}
