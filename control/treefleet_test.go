package control

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// The parts of a fleet file in which a hub pays only for an audience in several regions. The id of a relay is the first
// label of its host, and the origin of a region has the region's id.
const (
	fiveRegions = `
{"id":"east","origin":{"id":"east","url":"https://east.example/"},"edges":[{"id":"edge","url":"https://edge.example/"}]},
{"id":"west","origin":{"id":"west","url":"https://west.example/","viewers":true}},
{"id":"south","origin":{"id":"south","url":"https://south.example/","viewers":true}},
{"id":"north","origin":{"id":"north","url":"https://north.example/","viewers":true}},
{"id":"asia","origin":{"id":"asia","url":"https://asia.example/","viewers":true}}`
	hubRegion = `{"id":"hub","transit":true,"origin":{"id":"hub","url":"https://hub.example/"}}`
	hubPrices = `"prices_per_gb":{"currency":"USD","between_regions":9,"from":{"hub":{"between_regions":1}}}`
	withTrees = `"cheapest_trees":true,`
)

// hubFleet returns the fleet file, with further keys that end in a comma.
func hubFleet(keys string) string {
	return `{"home":"east",` + keys + hubPrices + `,"regions":[` + fiveRegions + `,` + hubRegion + `]}`
}

var hubRelays = []string{"east", "edge", "west", "south", "north", "asia", "hub"}

// throughHub is the cheapest tree from the east to the north and asia, in the form of [treeFleet.parents].
const throughHub = "asia<hub hub<east north<hub"

// untilPlanned is long enough for a new instance to trust what it hears, and to plan.
const untilPlanned = 20 * time.Second

func relayURL(id string) string { return "https://" + id + ".example/" }

// treeFleet plays the relays and agents of a fleet that has one stream.
type treeFleet struct {
	*instance
	cfg     conf.Control
	beats   map[string]*heartbeat.Beat // what the agents send, by relay
	replies map[string]heartbeat.Reply // the last that they got
	keys    map[string]string          // of joined relays

	scope, key, streamID string
	stopPlanner          func()
}

func newTreeFleet(t *testing.T, file string) *treeFleet {
	f := &treeFleet{
		instance: &instance{t: t}, cfg: settings(t),
		beats: make(map[string]*heartbeat.Beat), replies: make(map[string]heartbeat.Reply), keys: make(map[string]string),
	}
	f.cfg.Relays, f.cfg.FleetFile = nil, write(t, "fleet.json", file)
	for n, id := range hubRelays {
		f.beats[id] = &heartbeat.Beat{
			Node: id, RelayID: fmt.Sprint(n + 1), RelayOK: true, RelayTrees: true, RelayBoundaries: true, Live: new(heartbeat.Live),
		}
	}
	return f
}

// simulateTrees runs a test in simulated time, with an API that has just started.
func simulateTrees(t *testing.T, file string, test func(*testing.T, *treeFleet)) {
	synctest.Test(t, func(t *testing.T) {
		f := newTreeFleet(t, file)
		f.startSimulated()
		test(t, f)
	})
}

// startSimulated starts an instance without sockets, with the tasks that plans depend on.
func (f *treeFleet) startSimulated() {
	f.instance = startStepped(f.t, f.cfg).instance
	stopTasks := f.background(f.s.watchFleet, f.s.watchStore, f.s.streamWatcher.run)
	stopServer := f.stop
	f.startPlanner()
	f.stop = func() { f.stopPlanner(); stopTasks(); stopServer() }
}

func (f *treeFleet) startPlanner() { f.stopPlanner = f.background(f.s.planning.Run) }

func (f *treeFleet) background(tasks ...func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	for _, task := range tasks {
		running.Go(func() { _ = task(ctx) }) // until it is cancelled
	}
	stop = func() { cancel(); running.Wait() }
	f.t.Cleanup(stop)
	return stop
}

// restartWith replaces the simulated instance with one that reads a fleet file.
func (f *treeFleet) restartWith(file string) {
	f.stop()
	f.cfg.FleetFile = write(f.t, "fleet.json", file)
	f.startSimulated()
}

// report sends a heartbeat of every agent to an instance.
func (f *treeFleet) report(to *instance) {
	f.t.Helper()
	for id, b := range f.beats {
		b.Seq++
		body, err := json.Marshal(b)
		if err != nil {
			f.t.Fatal(err)
		}
		key, joined := f.keys[id]
		if !joined {
			key = testMeter
		}
		f.replies[id] = read[heartbeat.Reply](to.call("POST", "/v1/fleet/heartbeat", key, string(body)).want(200))
		if file := f.replies[id].Scope; file != nil {
			b.ScopeRev = file.Rev
		}
	}
}

// pass lets simulated time pass in which all agents report.
func (f *treeFleet) pass(d time.Duration) {
	f.t.Helper()
	for range d / watchPeriod {
		f.report(f.instance)
		synctest.Sleep(watchPeriod)
	}
}

// addStream creates an account with the stream "cam", which may have further fields that begin with a comma.
func (f *treeFleet) addStream(fields string) {
	f.scope, f.key = f.account()
	f.streamID = f.stream(f.key, `{"namespace":"cam"`+fields+`}`)
}

// connect gives one publisher or viewer a session at each of some relays, and returns the id of its token.
func (f *treeFleet) connect(kind string, relays ...string) string {
	id := f.tokenID(kind, f.key, `{"stream":"`+f.streamID+`"}`)
	for _, relay := range relays {
		f.beats[relay].Live.Added = append(f.beats[relay].Live.Added, id)
	}
	return id
}

// goLive adds the stream, with a publisher who prefers the east, and viewers in the north and in asia.
func (f *treeFleet) goLive() (publisher string) {
	f.addStream("")
	f.connect("viewer", "north")
	f.connect("viewer", "asia")
	return f.connect("publisher", "east", "west", "south")
}

// listOf returns the list of peers of a relay.
func (i *instance) listOf(relay string) answer {
	i.t.Helper()
	return i.peersOf(relayURL(relay), NodeToken(testMeter, relayURL(relay))).want(200)
}

// lists returns the bodies of all lists of peers, by relay.
func (i *instance) lists() map[string]string {
	i.t.Helper()
	all := make(map[string]string)
	for _, id := range hubRelays {
		all[id] = i.listOf(id).body
	}
	return all
}

// dials returns the relays in a list of peers.
func dials(list answer) (ids []string) {
	for _, p := range read[meshDocument](list).Peers {
		ids = append(ids, strings.TrimSuffix(strings.TrimPrefix(p.URL, "https://"), ".example/"))
	}
	return ids
}

// parentIn returns the relay from which a list of peers has the stream pulled if it enters at source; "" = it names none.
func (f *treeFleet) parentIn(list answer, source string) (parent string) {
	trees := read[meshDocument](list).Trees
	if trees == nil {
		return ""
	}
	for _, b := range trees.Branches {
		if b.Source == source && (slices.Contains(b.Streams, f.scope+"/cam") || b.Streams == nil && parent == "") {
			parent = b.Parent
		}
	}
	return parent
}

// parents returns what the lists of peers say about the way from a source to the north and asia, as "child<parent …".
func (f *treeFleet) parents(source string) string {
	f.t.Helper()
	links := make(map[string]bool)
	for _, at := range []string{"north", "asia"} {
		for hops := 0; at != source && at != "" && hops < len(hubRelays); hops++ {
			parent := f.parentIn(f.listOf(at), source)
			links[at+"<"+parent], at = true, parent
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(links)), " ")
}

func (f *treeFleet) expectParents(when, source, want string) {
	f.t.Helper()
	if got := f.parents(source); got != want {
		f.t.Errorf("%s: the lists of peers say %q, want %q", when, got, want)
	}
}

// planStatus returns what /v1/fleet says about the plan.
func (i *instance) planStatus() apitypes.Trees {
	i.t.Helper()
	status := i.fleetOverview().CheapestTrees
	if status == nil {
		i.t.Fatal("/v1/fleet has no cheapest_trees")
	}
	return *status
}

func (f *treeFleet) streamTree() apitypes.StreamTree {
	f.t.Helper()
	return read[apitypes.StreamTree](f.call("GET", "/v1/fleet/tree?stream="+f.streamID, testOperator, "").want(200))
}
