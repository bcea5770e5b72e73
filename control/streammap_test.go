package control

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestMap: the map shows where a broadcast is published and watched, and how its links are, by the names of accounts.
func TestMap(t *testing.T) {
	i := start(t, fleetSettings(t))
	account := read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, `{"name":"Studio Nord"}`).want(201))
	stream := i.stream(account.Key, `{"namespace":"demo/cam","public":true}`)
	publisher := read[struct {
		ID string `json:"token_id"`
	}](i.call("POST", "/v1/tokens/publisher", account.Key, `{"stream":"`+stream+`"}`).want(200)).ID
	viewer := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)).TokenID

	origin, rate := "https://origin.east.example/", 12.5
	i.beat(heartbeat.Beat{Node: "east-origin", Seq: 1, Publishers: map[string]int{account.Scope: 1}, Live: &heartbeat.Live{Added: []string{publisher}}})
	i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 1, Live: &heartbeat.Live{Added: []string{viewer}}, Links: []heartbeat.PeerLink{{URL: origin, Up: true, RTTms: 4.2, Mbps: &rate}}})
	page := func(query string) string {
		r := httptest.NewRequest("GET", "/operator/map"+query, nil)
		r.SetBasicAuth("", testOperator)
		w := httptest.NewRecorder()
		i.s.api.ServeHTTP(w, r)
		return w.Body.String()
	}
	if got := page(""); !strings.Contains(got, `<option value="`+stream+`">demo/cam, Studio Nord</option>`) || strings.Contains(got, "<li data-way>") {
		t.Errorf("without a broadcast: %s", got)
	}
	got := page("?stream=" + stream)
	for _, want := range []string{"The way of demo/cam, Studio Nord", "published here; 1 of its sessions", "<span>12 Mbit/s, 4.2 ms</span>"} {
		if !strings.Contains(got, want) {
			t.Errorf("the map lacks %q", want)
		}
	}
	if n := strings.Count(got, "<li data-way>"); n != 2 {
		t.Errorf("%d relays carry it, want 2: %s", n, got)
	}
}
