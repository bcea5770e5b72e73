package control

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// patient keeps nodes up after a single heartbeat, however slow the machine is.
const patient = `"heartbeat_s":600,"down_after_s":1800,`

// twoRegions is a fleet with two regions of an origin and an edge each.
const twoRegions = `{"home":"east",` + patient + `"regions":[
{"id":"east","name":"East","origin":{"id":"east-origin","url":"https://origin.east.example/"},"edges":[{"id":"east-edge1","url":"https://edge1.east.example/"}]},
{"id":"west","name":"West","origin":{"id":"west-origin","url":"https://origin.west.example/"},"edges":[{"id":"west-edge1","url":"https://edge1.west.example/"}]}]}`

// fleetSettings returns a configuration with a fleet file.
func fleetSettings(t *testing.T) conf.Control {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", twoRegions)
	return cfg
}

var allNodes = []string{"east-origin", "east-edge1", "west-origin", "west-edge1"}

func (i *instance) beatAll(seq uint64) {
	i.t.Helper()
	for _, node := range allNodes {
		i.beat(heartbeat.Beat{Node: node, Seq: seq})
	}
}

// offered returns the ids of the relays for a new viewer.
func (i *instance) offered(key, stream string) (ids []string) {
	i.t.Helper()
	for _, r := range read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200)).Relays {
		ids = append(ids, r.ID)
	}
	return ids
}

func TestFleet(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam"}`)

	if a := i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"nobody","seq":1,"relay_ok":true}`).want(400); !strings.Contains(a.body, "nobody") {
		t.Errorf("an unknown node: %s", a.body)
	}
	i.beatAll(1)
	if s := read[fleet.Status](i.call("GET", "/v1/status", "", "").want(200)); s.State != fleet.Well || len(s.Regions) != 2 {
		t.Errorf("status %+v, want up", s)
	}
	both := []string{"east-edge1", "west-edge1"}
	if got := i.offered(key, stream); !cmp.Equal(got, both) {
		t.Errorf("offered %v, want %v", got, both)
	}

	i.call("POST", "/v1/fleet/east-edge1/cordon", testOperator, "").want(204)
	i.call("POST", "/v1/fleet/nobody/cordon", testOperator, "").want(404)
	if got := i.offered(key, stream); !cmp.Equal(got, both[1:]) {
		t.Errorf("offered %v with east-edge1 cordoned", got)
	}
	i.stop()

	i = start(t, cfg) // cordons survive a restart
	i.beatAll(1)
	if got := i.offered(key, stream); !cmp.Equal(got, both[1:]) {
		t.Errorf("offered %v after a restart", got)
	}
	i.call("POST", "/v1/fleet/east-edge1/cordon", testOperator, `{"on":false}`).want(204)
	if got := i.offered(key, stream); !cmp.Equal(got, both) {
		t.Errorf("offered %v with nothing cordoned", got)
	}

	p := read[struct{ URL string }](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200))
	if p.URL != "https://origin.east.example/"+scope {
		t.Errorf("publishers are sent to %s, want the home origin", p.URL)
	}
	if v := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)); len(v.ViewerRelays) != 2 || len(v.Regions) != 2 {
		t.Errorf("overview %+v", v)
	}
}

// TestMistakenRelay: a relay with the URL of another one as its cluster.node would get that one's peers. This is
// reported to the operator and in the logs of the API and the agent.
func TestMistakenRelay(t *testing.T) {
	i := start(t, fleetSettings(t))
	warned := func() string {
		return read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Regions[0].Nodes[1].Reason
	}
	beat := func(seq uint64, relayURL string) string {
		return i.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq, RelayOK: true, RelayURL: relayURL}).Warning
	}
	for seq, url := range []string{"", "https://edge1.EAST.example:443", "https://10.0.0.1:4443/"} { // the last URL is for other relays only
		if got := beat(uint64(seq+1), url) + warned(); got != "" {
			t.Errorf("a relay that calls itself %q: warning %q", url, got)
		}
	}
	got := beat(4, "https://origin.east.example")
	if !strings.Contains(got, "takes itself for east-origin") || !strings.Contains(got, "cluster.node to https://edge1.east.example/") || warned() != got {
		t.Errorf("a relay that calls itself as the origin: the agent is told %q, operators %q", got, warned())
	}
	beat(5, "https://origin.east.example")
	if n := strings.Count(i.log.String(), "something is wrong with a relay"); n != 1 {
		t.Errorf("the log says so %d times", n)
	}
	if got := beat(6, "https://edge1.east.example/") + warned(); got != "" {
		t.Errorf("after it was set right: warning %q", got)
	}
}

// TestRoutes: each agent receives the upstream of its relay's streams once.
func TestRoutes(t *testing.T) {
	i := start(t, fleetSettings(t))
	scope, key := i.account()
	i.stream(key, `{"namespace":"demo/cam"}`)
	for node, upstream := range map[string]string{
		"east-origin": "", "east-edge1": "https://origin.east.example", "west-origin": "https://origin.east.example", "west-edge1": "https://origin.west.example",
	} {
		doc := i.beat(heartbeat.Beat{Node: node, Seq: 1}).Routes
		routes, err := coordfile.ParseRoutes(doc.Content)
		if got := strings.TrimRight(routes.Namespaces[scope]["demo/cam"], "/"); err != nil || got != upstream {
			t.Errorf("%s pulls from %q, %v, want %q", node, got, err, upstream)
		}
		if again := i.beat(heartbeat.Beat{Node: node, Seq: 2, RoutesRev: doc.Rev}).Routes; again != nil {
			t.Errorf("%s is told again: %+v", node, again)
		}
	}
}

// TestFleetFileIsFollowed: changes take effect without a restart, and an invalid file is ignored.
func TestFleetFileIsFollowed(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	replace := func(content string) {
		t.Helper()
		if err := os.WriteFile(cfg.FleetFile, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	good, err := os.ReadFile(cfg.FleetFile)
	if err != nil {
		t.Fatal(err)
	}
	replace(strings.Replace(string(good), `"home":"east"`, `"home":"north"`, 1))
	if err := i.s.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "north") {
		t.Errorf("Reload of a faulty file = %v", err)
	}
	i.beatAll(1)
	replace(strings.ReplaceAll(string(good), "west-edge1", "west-edge9"))
	if err := i.s.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the new node may beat", func() bool {
		return i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"west-edge9","seq":1,"relay_ok":true}`).status == 200
	})
	i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"west-edge1","seq":2,"relay_ok":true}`).want(400)
}

// TestFleetFileWithoutEffect: a selection rule that cannot be applied causes a warning, at the start and when the file
// changes.
func TestFleetFileWithoutEffect(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	if log := i.log.String(); strings.Contains(log, "may contain a mistake") || strings.Contains(log, "relays are chosen") {
		t.Errorf("warnings of a good file:\n%s", log)
	}
	measured := strings.Replace(twoRegions, `{"home":"east",`, `{"home":"east","selection":"measured",`, 1)
	if err := os.WriteFile(cfg.FleetFile, []byte(measured), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := i.s.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "both reasons are logged", func() bool {
		log := i.log.String()
		return strings.Contains(log, "no edge has a metro ("+cfg.FleetFile+":1:") && strings.Contains(log, "geo_city_mmdb is not set")
	})
}

func TestFaultyFleetFileIsNotServed(t *testing.T) {
	cfg := fleetSettings(t)
	cfg.FleetFile = write(t, "fleet.json", `{"home":"x"}`)
	_, err := New(t.Context(), cfg, discard)
	if err == nil || !strings.HasPrefix(err.Error(), "fleet: ") || !strings.Contains(err.Error(), cfg.FleetFile+":1:") {
		t.Errorf("New = %v, want lines that begin with fleet:", err)
	}
}

func TestFaultyStoreIsNamed(t *testing.T) {
	cfg := fleetSettings(t)
	cfg.Store = write(t, "fleet.db", strings.Repeat("no database ", 100))
	_, err := New(t.Context(), cfg, discard)
	if err == nil || !strings.Contains(err.Error(), cfg.Store) {
		t.Errorf("New = %v, want an error that names %s", err, cfg.Store)
	}
}

// TestConnect: the list for connect_api of a relay.
func TestConnect(t *testing.T) {
	i := start(t, fleetSettings(t))
	i.beatAll(1)
	ask := func(node, token string, headers ...string) answer {
		return i.call("GET", "/v1/cluster/connect?node="+node+"&token="+token, "", "", headers...)
	}
	for node, want := range map[string]string{
		"https://edge1.west.example":   "https://origin.west.example",
		"https://origin.west.example/": "https://origin.east.example",
		"https://origin.east.example":  "",
	} {
		a := ask(node, NodeToken(testMeter, node)).want(200)
		list := read[[]string](a)
		if a.header.Get("Cache-Control") != "no-cache" {
			t.Errorf("the list may not be kept: %v", a.header)
		}
		if want == "" && len(list) > 0 || want != "" && (len(list) != 1 || !strings.HasPrefix(list[0], want) || !strings.Contains(list[0], "?cost=")) {
			t.Errorf("%s is to dial %v, want %s", node, list, want)
		}
		if ask(node, NodeToken(testMeter, node), "If-None-Match", a.header.Get("ETag")).status != http.StatusNotModified {
			t.Errorf("%s is sent the same list again", node)
		}
		ask(node, NodeToken(testMeter, "https://other.example")).want(401)
	}
	ask("https://other.example", NodeToken(testMeter, "https://other.example")).want(404)
	// The token is only valid for its own node.
	ask("https://edge1.west.example/%3F;&node=https://other.example", NodeToken(testMeter, "https://other.example")).want(401)
}

// TestAlerts: alerts are logged, shown, and kept after a restart.
func TestAlerts(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	i.beatAll(1)
	i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"west-edge1","seq":2,"relay_ok":true,"admission":{"enabled":true,"saturated":true,"busy":0.9,"since_s":1}}`).want(200)
	shown := func() bool {
		v := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200))
		return slices.ContainsFunc(v.Alerts, func(a fleet.Alert) bool { return a.Type == fleet.RelaySaturated && a.Node == "west-edge1" })
	}
	eventually(t, "the alert is shown", shown)
	if !strings.Contains(i.log.String(), "type=relay.saturated node=west-edge1") {
		t.Errorf("the alert is not logged:\n%s", i.log)
	}
	eventually(t, "the alert is kept", func() bool {
		all, err := i.s.store.Alerts(t.Context())
		return err == nil && strings.Contains(fmt.Sprintf("%s", all), "relay.saturated")
	})
	i.stop()
	i = start(t, cfg)
	if !shown() {
		t.Error("the alert is gone after a restart")
	}
}

// TestPages: the pages show the fleet, and operators can act on it.
func TestPages(t *testing.T) {
	i := start(t, fleetSettings(t))
	i.beatAll(1)
	if a := i.call("GET", "/status", "", "").want(200); !strings.Contains(a.body, "west-edge1") || strings.Contains(a.body, "example") {
		t.Errorf("the status page lacks a relay, or shows a URL:\n%s", a.body)
	}
	if a := i.call("GET", "/", "", "").want(200); !strings.Contains(a.body, "west-edge1") {
		t.Errorf("the bare address does not lead to the status page:\n%s", a.body)
	}
	bare := httptest.NewRecorder()
	i.s.api.ServeHTTP(bare, httptest.NewRequest("GET", "/", nil))
	if to := bare.Header().Get("Location"); to != "status" {
		t.Errorf("the bare address leads to %q, which is another behind a proxy with a path", to)
	}
	i.call("GET", "/operator", "", "").want(401)
	r, err := http.NewRequest("GET", i.url+"/operator", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.SetBasicAuth("anybody", testOperator)
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != 200 {
		t.Errorf("the operator's page: %s", res.Status)
	}
	o, _ := i.s.operators.Find(testOperator)
	signedIn := context.WithValue(t.Context(), callerKey{}, caller{operator: o, request: new(request)})
	if err := i.s.desk.Cordon(signedIn, "west-edge1", true); err != nil {
		t.Error(err)
	}
	if v, _, ok := i.s.desk.Fleet(time.Now()); !ok || !v.Regions[1].Nodes[1].Cordoned {
		t.Errorf("not cordoned: %+v", v)
	}
	if err := i.s.desk.Kick(signedIn, "none"); err == nil {
		t.Error("a token that is not there was closed")
	}
}

// TestCutOffSaysSo: an instance that is cut off does not claim that all relays work.
func TestCutOffSaysSo(t *testing.T) {
	i := start(t, fleetSettings(t))
	i.beatAll(1)
	i.stop()
	now := time.Now()
	for _, off := range []bool{true, false} {
		i.s.tracker.Isolate(now, off)
		status, _ := i.s.tracker.Status(now)
		overview, _ := i.s.tracker.Overview(now)
		if got := status.Headline(); status.CutOff != off || strings.Contains(got, "hears from nobody") != off || overview.Headline() != got {
			t.Errorf("cut off %v: %q for everybody, %q for operators", off, got, overview.Headline())
		}
	}
}

// Errors in the fleet file are shown to operators until it is corrected.
func TestRefusedFleetFile(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	good, err := os.ReadFile(cfg.FleetFile)
	if err != nil {
		t.Fatal(err)
	}
	shown := func(doc []byte) string {
		if err := os.WriteFile(cfg.FleetFile, doc, 0o600); err != nil {
			t.Fatal(err)
		}
		_ = i.s.tracker.File().Load(t.Context())
		return strings.Join(read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Refused, " ")
	}
	if got := shown([]byte("{\n\"home\": 7}")); !strings.Contains(got, cfg.FleetFile+":2:") {
		t.Errorf("of a faulty file operators are told %q, want its place", got)
	}
	if got := shown(good); got != "" {
		t.Errorf("of a good one %q", got)
	}
}
