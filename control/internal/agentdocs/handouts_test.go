package agentdocs

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// TestLaggingInstanceTakesNobodyBack: an agent with a newer revision from another instance keeps it until the store was
// read again, and is only then sent an older one.
func TestLaggingInstanceTakesNobodyBack(t *testing.T) {
	snapshot, err := newSnapshot(store.Shared{Revisions: store.Revisions{Scope: 5, Routes: 5}, Scopes: []string{"tn_a"}}, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	newer, err := newSnapshot(store.Shared{Revisions: store.Revisions{Scope: 9, Routes: 9}, Scopes: []string{"tn_a"}}, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var h Handouts
	now := time.Now()
	b := heartbeat.Beat{Node: "n", ScopeRev: 9, RoutesRev: newer.routesFor(Written{}, "").Rev}
	for _, tt := range []struct {
		name  string
		after time.Duration // time of the heartbeat
		read  time.Duration // when the store was last read
		given bool
	}{
		{"the first beat", 0, -time.Second, false},
		{"the store was not read since", time.Second, -time.Second, false},
		{"read since, and it knows no such revision", 2 * time.Second, 1500 * time.Millisecond, true},
	} {
		at := now.Add(tt.after)
		has := h.Reported(b, now.Add(tt.read))
		r := heartbeat.Reply{Scope: snapshot.scopeFor(has), Routes: snapshot.routesFor(has, "")}
		h.limit(at, b, &r)
		if (r.Scope != nil) != tt.given || (r.Routes != nil) != tt.given {
			t.Errorf("%s: given %v and %v, want %v", tt.name, r.Scope, r.Routes, tt.given)
		}
	}
}

// TestTwoAgentsOfOneNode: two agents with the same node id are both warned, but not after a restart.
func TestTwoAgentsOfOneNode(t *testing.T) {
	var h Handouts
	at := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for n, beat := range []struct {
		instance string
		after    time.Duration
		warned   bool
	}{
		{"a", 0, false}, {"a", 2 * time.Second, false},
		{"b", 2 * time.Second, false}, {"b", 2 * time.Second, false}, // a restart
		{"c", 2 * time.Second, false}, {"b", time.Second, true}, {"b", time.Second, true}, {"c", time.Second, true},
		{"c", 2 * time.Minute, false}, {"c", 2 * time.Second, false}, // b was corrected
		{"", time.Second, false}, {"", time.Second, false}, // agents that do not send an instance id
	} {
		at = at.Add(beat.after)
		var r heartbeat.Reply
		h.limit(at, heartbeat.Beat{Node: "n", Instance: beat.instance}, &r)
		if r.Warning != "" != beat.warned {
			t.Errorf("beat %d of %q: warning %q", n+1, beat.instance, r.Warning)
		}
	}
}

// TestAgentThatCannotWrite: a document that an agent cannot write is not sent with every reply.
func TestAgentThatCannotWrite(t *testing.T) {
	var h Handouts
	now := time.Now()
	got := func(instance string, after time.Duration, rev uint64) bool {
		r := heartbeat.Reply{Routes: &heartbeat.Document{Rev: rev}}
		h.limit(now.Add(after), heartbeat.Beat{Node: "n", Instance: instance}, &r)
		return r.Routes != nil
	}
	for i, want := range []bool{true, true, true, false, false} {
		if got("a", time.Duration(i)*time.Second, 1) != want {
			t.Errorf("beat %d: sent %v, want %v", i, !want, want)
		}
	}
	if !got("a", 5*time.Second, 2) || !got("b", 6*time.Second, 2) || !got("a", 2*handoutPeriod, 2) {
		t.Error("a new revision, a new agent or one that waited a minute is sent nothing")
	}
}
