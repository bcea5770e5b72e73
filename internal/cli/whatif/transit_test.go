package whatif

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

func TestTransitRegionLosesNoViewers(t *testing.T) {
	f, err := fleet.Parse([]byte(`{"home": "a", "prices_per_gb": {"currency": "EUR", "viewers": 1}, "regions": [
		{"id": "hub", "transit": true, "origin": {"id": "hub", "url": "https://hub/"}},
		{"id": "a", "origin": {"id": "a", "url": "https://a/", "viewers": true}},
		{"id": "b", "origin": {"id": "b", "url": "https://b/", "viewers": true}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if points := SinglePoints(f); len(points) != 2 || strings.Contains(points[0].String()+points[1].String(), "hub") {
		t.Errorf("single points %v, want only a and b", points)
	}
	load := EvenLoad(f, 4, 5, 100)
	for _, lost := range [][]string{nil, {"hub"}} {
		a := ask(t, Question{File: f, Load: load, Then: Trouble{Lost: lost}})
		doc, err := json.Marshal(a) // it refuses NaN and infinity
		if err != nil || len(a.CutOff.After.Regions) > 0 || len(a.Displaced) > 0 || strings.Contains(string(doc), "no edge") {
			t.Errorf("without %v: %s, %v", lost, doc, err)
		}
	}
	if _, err := Ask(Question{File: f, Changed: f, Load: load, Moves: []Move{{From: "a", To: "hub", Share: 1}}}); err == nil || !strings.Contains(err.Error(), "transit") {
		t.Errorf("viewers move to the hub: %v", err)
	}
}
