package control

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/token"
)

// TestAgentsFollowTheStore: an API with the wrong store may have given agents newer revisions than those of the right
// store. They still get the documents of the right one.
func TestAgentsFollowTheStore(t *testing.T) {
	right := fleetSettings(t)
	i := start(t, right)
	scope, key := i.account()
	i.stream(key, `{"namespace":"demo/cam"}`)
	i.stop()

	wrong := fleetSettings(t)
	i = start(t, wrong)
	_, key = i.account()
	i.stream(key, `{"namespace":"other/cam"}`)
	other := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 1})
	i.stop()

	i = start(t, right)
	seq, got := uint64(1), heartbeat.Reply{}
	eventually(t, "the agent gets both files of the right store", func() bool {
		seq++
		r := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq, ScopeRev: other.Scope.Rev, RoutesRev: other.Routes.Rev})
		if r.Scope != nil && r.Routes != nil {
			got = r
		}
		return got.Scope != nil
	})
	if f, err := token.ParseScopeFile(got.Scope.Content); err != nil || !f.Open(scope, "any") {
		t.Errorf("the scope file %s lacks %s, %v", got.Scope.Content, scope, err)
	}
	if r := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq + 1, ScopeRev: got.Scope.Rev, RoutesRev: got.Routes.Rev}); r.Scope != nil || r.Routes != nil {
		t.Error("an agent that has both is given them again")
	}
}

// TestLaggingInstanceTakesNobodyBack: an agent with a newer revision from another instance keeps it until the store was
// read again, and is only then sent an older one.
func TestLaggingInstanceTakesNobodyBack(t *testing.T) {
	snapshot, err := newSnapshot(store.Shared{Revisions: store.Revisions{Scope: 5, Routes: 5}, Scopes: []string{"tn_a"}})
	if err != nil {
		t.Fatal(err)
	}
	newer, err := newSnapshot(store.Shared{Revisions: store.Revisions{Scope: 9, Routes: 9}, Scopes: []string{"tn_a"}})
	if err != nil {
		t.Fatal(err)
	}
	var h handouts
	now := time.Now()
	b := heartbeat.Beat{Node: "n", ScopeRev: 9, RoutesRev: newer.routesFor(revisions{}, "").Rev}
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
		has := h.reported(b, now.Add(tt.read))
		r := heartbeat.Reply{Scope: snapshot.scopeFor(has), Routes: snapshot.routesFor(has, "")}
		h.limit(at, b, &r)
		if (r.Scope != nil) != tt.given || (r.Routes != nil) != tt.given {
			t.Errorf("%s: given %v and %v, want %v", tt.name, r.Scope, r.Routes, tt.given)
		}
	}
}

// TestTokensNameTheirBroadcast: lists contain the path of the broadcast, since operators do not know stream ids.
func TestTokensNameTheirBroadcast(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/<cam>","public":true}`)
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
	list := read[struct{ Tokens []Token }](i.call("GET", "/v1/tokens", testOperator, "").want(200)).Tokens
	if len(list) != 1 || list[0].Namespace != "demo/<cam>" {
		t.Errorf("listed %+v", list)
	}
	if got := i.operatorPage(); !strings.Contains(got, "demo/&lt;cam&gt;") {
		t.Errorf("the page: %s", got)
	}
}

// TestTwoAgentsOfOneNode: two agents with the same node id are both warned, but not after a restart.
func TestTwoAgentsOfOneNode(t *testing.T) {
	var h handouts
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
