package treelist

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/route"
)

var relays = map[string]TreeRelay{"a": {ID: 1}, "b": {ID: 2}, "c": {ID: 3}, "new": {}}

func listedID(r TreeRelay) uint64 { return r.ID }

func TestPlan(t *testing.T) {
	list := &List{Relays: relays, Branches: []Branch{
		{Source: "a", Streams: []string{"x/final/replay"}, Parent: "a", Detour: 30},
		{Source: "a", Parent: "b", Detour: 10},
		{Source: "a", Streams: []string{"/x/final/", "y"}, Parent: "c", Detour: 20},
		{Source: "b", Streams: []string{"x"}, Parent: "new", Detour: 40},
		{Source: "new", Parent: "a", Detour: 50},
	}}
	if err := list.Check(); err != nil {
		t.Fatal(err)
	}
	plan := list.Plan(listedID)
	for _, tc := range []struct {
		name   string
		source uint64
		want   route.Branch // zero = no tree
	}{
		{"x/other", 1, route.Branch{Parent: 2, Detour: 10}},
		{"", 1, route.Branch{Parent: 2, Detour: 10}},
		{"x/finals", 1, route.Branch{Parent: 2, Detour: 10}},
		{"x/final", 1, route.Branch{Parent: 3, Detour: 20}},
		{"x/final/720p", 1, route.Branch{Parent: 3, Detour: 20}},
		{"y", 1, route.Branch{Parent: 3, Detour: 20}},
		{"x/final/replay/1", 1, route.Branch{Parent: 1, Detour: 30}},
		{"x/final", 2, route.Branch{Detour: 40}},
		{"y", 2, route.Branch{}},
		{"x/final", 3, route.Branch{}},
		{"x/final", 0, route.Branch{}}, // a hop that withholds its id is not the relay whose id is unknown
	} {
		got, ok := plan(tc.name, tc.source)
		if got != tc.want || ok != (tc.want != route.Branch{}) {
			t.Errorf("plan(%q, %d) = %+v, %t, want %+v", tc.name, tc.source, got, ok, tc.want)
		}
	}
}

func TestPlanUsesPresentIDs(t *testing.T) {
	list := &List{Relays: relays, Branches: []Branch{{Source: "a", Parent: "b", Detour: 10}}}
	plan := list.Plan(func(r TreeRelay) uint64 { return r.ID + 100 })
	if got, _ := plan("x", 101); got.Parent != 102 {
		t.Errorf("the parent is %d, want 102", got.Parent)
	}
	if _, ok := plan("x", 1); ok {
		t.Error("the source's former id still has a tree")
	}
}

func TestNoListIsNoPlan(t *testing.T) {
	if (*List)(nil).Plan(listedID) != nil {
		t.Error("a nil list has a plan")
	}
}

func TestCheck(t *testing.T) {
	for want, b := range map[string]Branch{
		`branch 0 names "z", which is not in relays`:                         {Source: "z", Parent: "a"},
		`branch 0 names "", which is not in relays`:                          {Source: "a"},
		"branch 0 has a detour of 8388609; want at most 8388608":             {Source: "a", Parent: "b", Detour: MaxDetour + 1},
		"1 branches, 4 relays and 16385 streams; want at most 16384 of each": {Source: "a", Parent: "b", Streams: make([]string, MaxBranches+1)},
	} {
		list := &List{Relays: relays, Branches: []Branch{b}}
		if err := list.Check(); err == nil || err.Error() != want {
			t.Errorf("Check = %v, want %s", err, want)
		}
	}
}
