package agentdocs

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/token"
)

// TestOrdersFitAReply: the documents for agents fit into a reply, whatever the size of the store.
func TestOrdersFitAReply(t *testing.T) {
	testtool.Slow(t)
	now := time.Now()
	v := store.Shared{Revisions: store.Revisions{Scope: 1 << 41, Routes: 1 << 41}}
	for range store.MaxAccounts {
		v.Scopes = append(v.Scopes, "tn_"+rand.Text()[:16])
	}
	for n := range 2 * maxClosed {
		v.Closed = append(v.Closed, store.Closed{ID: store.TokenID("st_"+rand.Text()[:16], rand.Text()[:16]), Scope: v.Scopes[n%len(v.Scopes)], Expires: now.Add(time.Duration(2*maxClosed-n) * time.Second)})
	}
	newest := v.Closed[0]
	for n := range 100_000 {
		v.Routes = append(v.Routes, store.Route{Scope: v.Scopes[n%len(v.Scopes)], Namespace: fmt.Sprintf("stream/%d/%s", n, strings.Repeat("&", n%50))})
	}
	snapshot, err := newSnapshot(v, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var reply heartbeat.Reply
	for range heartbeat.MaxIDs {
		reply.Close = append(reply.Close, rand.Text())
	}
	new(Handouts).Fill(now, snapshot, heartbeat.Beat{}, Written{}, "https://origin.east.example.com/", &reply)
	body, err := json.Marshal(reply)
	if err != nil || len(body) > heartbeat.MaxReply {
		t.Errorf("a reply of %d bytes, %v, want at most %d", len(body), err, heartbeat.MaxReply)
	}
	f, err := token.ParseScopeFile(reply.Scope.Content)
	if err != nil || f.Open(newest.Scope, newest.ID) || !snapshot.truncated() {
		t.Errorf("the scope file: %v; it has to close what expires last, and %v that not all fits", err, snapshot.truncated())
	}
}

// TestAccountsDoNotCrowdOthersOut: however many tokens or streams an account has, those of others are still sent to
// relays.
func TestAccountsDoNotCrowdOthersOut(t *testing.T) {
	now := time.Now()
	v := store.Shared{Scopes: []string{"tn_greedy", "tn_modest"}}
	for n := range maxClosed {
		v.Closed = append(v.Closed, store.Closed{ID: fmt.Sprint(n), Scope: "tn_greedy", Expires: now.Add(time.Hour)})
	}
	v.Closed = append(v.Closed, store.Closed{ID: "modest", Scope: "tn_modest", Expires: now.Add(time.Minute)})
	for n := range store.MaxStreams {
		v.Routes = append(v.Routes, store.Route{Scope: "tn_greedy", Namespace: fmt.Sprint(n, strings.Repeat("&", 1000))})
	}
	v.Routes = append(v.Routes, store.Route{Scope: "tn_modest", Namespace: "demo/cam"})
	snapshot, err := newSnapshot(v, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	if snapshot.file.Open("tn_modest", "modest") {
		t.Error("the modest account's token is open")
	}
	routes := snapshot.routesFor(Written{}, "https://origin.example/")
	if len(routes.Content) > routeShare+1000 {
		t.Errorf("the greedy account has routes of %d bytes, want at most %d", len(routes.Content), routeShare)
	}
	if !strings.Contains(string(routes.Content), "demo/cam") {
		t.Error("the modest account's stream has no route")
	}
}

// TestStrangeStoreEndsNothing: if an API is started with the wrong store, or an empty one after a loss, relays keep
// their accounts.
func TestStrangeStoreEndsNothing(t *testing.T) {
	removed := []store.Closed{{ID: "j", Scope: "tn_gone", Expires: time.Now().Add(time.Hour)}}
	for _, tt := range []struct {
		name  string
		knows store.Shared
		has   uint64
		sent  bool
	}{
		{"a new relay of a new fleet", store.Shared{}, 0, true},
		{"a relay that has the accounts of another store", store.Shared{}, 5, false},
		{"the first account", store.Shared{Scopes: []string{"tn_a"}}, 5, true},
		{"the last account was removed", store.Shared{Closed: removed}, 5, true},
	} {
		tt.knows.Revisions.Scope = 9
		snapshot, err := newSnapshot(tt.knows, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := snapshot.scopeFor(Written{scope: tt.has}) != nil; got != tt.sent || snapshot.Foreign(Written{scope: tt.has}) == tt.sent {
			t.Errorf("%s: sent %v, want %v; foreign %v", tt.name, got, tt.sent, snapshot.Foreign(Written{scope: tt.has}))
		}
	}
}

// TestSignerIsKnown: a new key is used once relays have known it for a minute. A key made while the clock ran ahead is
// not used, and does not prevent others from being made.
func TestSignerIsKnown(t *testing.T) {
	now := time.Now()
	var v store.Shared
	for i, age := range []time.Duration{time.Hour, 30 * time.Second, -24 * time.Hour} {
		k, err := token.GenerateKey(keyAlgorithm, fmt.Sprintf("k%d", i), nil)
		if err != nil {
			t.Fatal(err)
		}
		v.Keys = append(v.Keys, store.SigningKey{ID: k.ID(), JWK: string(k.JSON()), Created: now.Add(-age)})
	}
	snapshot, err := newSnapshot(v, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	if got := snapshot.newestKey(now); !got.Equal(now.Add(-30 * time.Second)) {
		t.Errorf("the newest key was made %v ago, want 30s", now.Sub(got))
	}
	for after, want := range map[time.Duration]string{0: "k0", 31 * time.Second: "k1"} {
		if got := snapshot.Signer(now.Add(after)).ID(); got != want {
			t.Errorf("after %v %s signs, want %s", after, got, want)
		}
	}
}

// TestScopesDoNotWaitForRoutes: if both documents do not fit into a reply, the routes come with the next one.
func TestScopesDoNotWaitForRoutes(t *testing.T) {
	snapshot, err := newSnapshot(store.Shared{Revisions: store.Revisions{Scope: 1, Routes: 1}, Scopes: []string{"tn_a"},
		Routes: []store.Route{{Scope: "tn_a", Namespace: strings.Repeat("&", 100_000)}}}, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	snapshot.scope.Content = make([]byte, heartbeat.MaxReply-200_000)
	var h Handouts
	var first, second heartbeat.Reply
	h.Fill(time.Now(), snapshot, heartbeat.Beat{}, Written{}, "https://origin.example/", &first)
	h.Fill(time.Now(), snapshot, heartbeat.Beat{ScopeRev: 1}, Written{scope: 1}, "https://origin.example/", &second)
	if first.Scope == nil || first.Routes != nil || second.Routes == nil {
		t.Errorf("sent scopes: %v, with routes: %v, routes later: %v", first.Scope != nil, first.Routes != nil, second.Routes != nil)
	}
}
