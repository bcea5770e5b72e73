package whatif

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

const servingOrigins = `{"home": "a", "regions": [
	{"id": "a", "origin": {"id": "a", "url": "https://a/", "viewers": true}},
	{"id": "b", "origin": {"id": "b", "url": "https://b/", "viewers": true}}]}`

func TestOriginsThatServeViewers(t *testing.T) {
	d, err := NewDraft([]byte(servingOrigins))
	if err != nil {
		t.Fatal(err)
	}
	if err := d.SetRelayCost("b", "2"); err != nil {
		t.Fatal(err)
	}
	f, err := d.File()
	if err != nil {
		t.Fatal(err)
	}
	if points := SinglePoints(f); len(points) != 2 || points[0].Relay != "a" || points[1].Relay != "b" {
		t.Errorf("single points %v, want both relays", points)
	}

	v := fleet.NewState(epoch, f).Overview(epoch)
	v.Regions[0].Nodes[0].SendMbps, v.Regions[1].Nodes[0].SendMbps, v.Links[0].Mbps = 33, 60, new(3.0)
	load, _, ok := Present(v)
	if a, b := load.Edges["a"], load.Edges["b"]; !ok || a.Viewers != 30 || b.Viewers != 60 || sum(b.Pulls) != 3 {
		t.Fatalf("present load %+v, %v; want 30 and 60 Mbit/s to viewers, and 3 over the link", load.Edges, ok)
	}
	moved := ask(t, Question{File: f, Load: load, Then: Trouble{Lost: []string{"b"}}}).Displaced
	if len(moved) != 1 || moved[0].Mbps != 60 || len(moved[0].To) != 1 || moved[0].To[0] != "a" {
		t.Errorf("without b: %+v, want its viewers at a", moved)
	}
}
