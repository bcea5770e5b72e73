package control

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/heartbeat"
)

const westEdge = "https://edge1.west.example"

// mesh returns the list of the western edge, as a relay of this version asks for it and reads it.
func (i *instance) mesh() peers.Document {
	i.t.Helper()
	a := i.call("GET", "/v1/cluster/connect?node="+westEdge, NodeToken(testMeter, westEdge), "", peers.VersionHeader, peers.Version).want(200)
	d, err := peers.ParseDocument([]byte(a.body), "")
	if err != nil {
		i.t.Fatal(err)
	}
	return d
}

// TestSecondRoutesForThoseWhoAsk: relays of earlier releases get their list to the byte, also if a stream is protected.
func TestSecondRoutesForThoseWhoAsk(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	i.stream(key, `{"namespace":"demo/cam","protected":true}`)
	old := i.call("GET", "/v1/cluster/connect?node="+westEdge, NodeToken(testMeter, westEdge), "").want(200)
	if old.body != `["https://origin.west.example/?cost=1"]`+"\n" || old.header.Get("Content-Type") != "application/json" || old.header.Get("Vary") != peers.VersionHeader {
		t.Errorf("an earlier relay gets %s with %v", old.body, old.header)
	}
	i.call("GET", "/v1/cluster/connect?node="+westEdge, NodeToken(testMeter, westEdge), "", peers.VersionHeader, peers.Version, "If-None-Match", old.header.Get("ETag")).want(200)
	want := []peers.Entry{
		{Key: "https://origin.west.example/", Cost: peers.Fixed(1), Egress: peers.Fixed(1), Upstream: true},
		{Key: "https://origin.east.example/", Cost: peers.Fixed(1_000_001), Egress: peers.Fixed(1_000_001), Upstream: true},
	}
	if got := i.mesh().Peers; !slices.Equal(got, want) {
		t.Errorf("peers %v, want %v with their prices and marks", got, want)
	}
}

// TestProtectedStream: the switch reaches relays, from the API and from the operators' page.
func TestProtectedStream(t *testing.T) {
	i := start(t, fleetSettings(t))
	scope, key := i.account()
	id := i.stream(key, `{"namespace":"demo/cam"}`)
	expect := func(want ...string) {
		t.Helper()
		if got := i.mesh().Protected; !slices.Equal(got, want) {
			t.Errorf("relays protect %q, want %q", got, want)
		}
		if got := read[Stream](i.call("GET", "/v1/streams/"+id, key, "").want(200)).Protected; got != (len(want) > 0) {
			t.Errorf("the stream says protected = %v", got)
		}
	}
	page := func(method, path, form string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(method, path, strings.NewReader(form))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.SetBasicAuth("", testOperator)
		w := httptest.NewRecorder()
		i.s.api.ServeHTTP(w, r)
		return w
	}
	expect()
	if got := page("GET", "/operator/relays?of="+id, "").Body.String(); !strings.Contains(got, ">Protect</button>") {
		t.Errorf("no switch for the stream that was searched for: %s", got)
	}
	i.call("PATCH", "/v1/streams/"+id, key, `{"protected":true}`).want(200)
	i.call("PATCH", "/v1/streams/"+id, key, `{"seats":3}`).want(200)
	expect(scope + "/demo/cam")
	if got := page("GET", "/operator/relays", "").Body.String(); !strings.Contains(got, ">Stop protecting</button>") {
		t.Errorf("no switch for a protected stream: %s", got)
	}
	if w := page("POST", "/operator/protect", "on=false&stream="+id); w.Code != http.StatusSeeOther {
		t.Errorf("the switch: %d %s", w.Code, w.Body)
	}
	expect()
}

// TestOriginsForPublishers: a publisher is told of all origins that work, home first.
func TestOriginsForPublishers(t *testing.T) {
	i := start(t, fleetSettings(t))
	i.beatAll(1)
	scope, key := i.account()
	id := i.stream(key, `{"namespace":"demo/cam"}`)
	east, west := "https://origin.east.example/"+scope, "https://origin.west.example/"+scope
	expect := func(one string, all ...string) {
		t.Helper()
		got := read[struct {
			URL  string
			URLs []string
		}](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+id+`"}`).want(200))
		if got.URL != one || !slices.Equal(got.URLs, all) {
			t.Errorf("told %+v, want %s and %q", got, one, all)
		}
	}
	expect(east, east, west)
	i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 2, Links: []heartbeat.PeerLink{{URL: "https://origin.west.example/", Up: true}}})
	i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"east-origin","seq":2,"relay_ok":false}`).want(200)
	expect(west, west)
}
