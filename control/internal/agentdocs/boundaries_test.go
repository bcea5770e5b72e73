package agentdocs

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/token"
)

func TestBoundariesFailClosed(t *testing.T) {
	streams := []store.Route{{Scope: "big", Namespace: "a"}, {Scope: "small", Namespace: "a"}, {Scope: "small", Namespace: "a/b/c"}, {Scope: "small", Namespace: "ab"}}
	for i := range 2100 {
		streams = append(streams, store.Route{Scope: "big", Namespace: fmt.Sprintf("a/%01000d", i)})
	}
	streams = append(streams, store.Route{Scope: "small", Namespace: "deleted/child"})
	at := time.UnixMilli(1000)
	b := newBoundaries(streams, byName([]ownership.Handover{
		{Scope: "big", Namespace: "a", At: at},
		{Scope: "small", Namespace: "a/pending", At: at, Pending: true},
		{Scope: "small", Namespace: "a/known", At: at},
		{Scope: "small", Namespace: "deleted", At: at, Pending: true},
	}))
	want := map[string]token.Account{
		"big": {Exact: true, Held: []string{""}, Handovers: map[string]int64{"": 5000}},
		"small": {
			Nested: []string{"a/b/c", "a/pending", "deleted/child"}, Held: []string{"a/known", "a/pending"},
			Handovers: map[string]int64{"a/known": 5000, "a/pending": 5000, "deleted": 5000},
		},
	}
	if diff := cmp.Diff(want, b.accounts); diff != "" || b.complete {
		t.Errorf("complete: %t (-want +got):\n%s", b.complete, diff)
	}
}

func TestAllTokensOfADeletedStreamAreClosed(t *testing.T) {
	v := store.Shared{Scopes: []string{"a"}}
	for i := range 10 {
		v.Closed = append(v.Closed, store.Closed{ID: fmt.Sprint("0123456789abcdef.", i), Scope: "a"})
	}
	s, err := newSnapshot(v, nil, 3)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range v.Closed {
		if s.file.Open("a", c.ID) {
			t.Errorf("%s is open", c.ID)
		}
	}
	if !s.file.Open("a", "fedcba9876543210.1") {
		t.Error("the token of another stream is closed")
	}
}

func TestOnlyLaterStreamsWaitForADeletion(t *testing.T) {
	s, err := newSnapshot(store.Shared{Handovers: []ownership.Handover{
		{Scope: "a", Namespace: "show/earlier", Rev: 4},
		{Scope: "a", Namespace: "show", Rev: 7, ClosedRev: 5},
		{Scope: "a", Namespace: "show/later", Rev: 6},
	}}, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]uint64{"show/old": 0, "show/earlier": 0, "show/later": 5, "show": 5} {
		if got := s.PredecessorRev("a", name); got != want {
			t.Errorf("%s waits for revision %d, want %d", name, got, want)
		}
	}
}
