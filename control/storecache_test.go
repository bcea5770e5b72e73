package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/token"
)

// TestOrdersFitAReply: the documents for agents fit into a reply, whatever the size of the store.
func TestOrdersFitAReply(t *testing.T) {
	testtool.SlowWithRace(t)
	now := time.Now()
	v := store.Shared{Revisions: store.Revisions{Scope: 1 << 41, Routes: 1 << 41}}
	for range store.MaxAccounts {
		v.Scopes = append(v.Scopes, newName("tn_", shortName))
	}
	for n := range 2 * maxClosed {
		v.Closed = append(v.Closed, store.Closed{ID: newName("", longName/2), Scope: v.Scopes[n%len(v.Scopes)], Expires: now.Add(time.Duration(n) * time.Second)})
	}
	newest := v.Closed[len(v.Closed)-1]
	for n := range 100_000 {
		v.Routes = append(v.Routes, store.Route{Scope: v.Scopes[n%len(v.Scopes)], Namespace: fmt.Sprintf("stream/%d/%s", n, strings.Repeat("x", n%50))})
	}
	snapshot, err := newSnapshot(v)
	if err != nil {
		t.Fatal(err)
	}
	reply := heartbeat.Reply{Scope: snapshot.scopeFor(revisions{}), Routes: snapshot.routesFor(revisions{}, "https://origin.east.example.com/")}
	for range heartbeat.MaxIDs {
		reply.Close = append(reply.Close, newName("", longName/2))
	}
	body, err := json.Marshal(reply)
	if err != nil || len(body) > heartbeat.MaxReply {
		t.Errorf("a reply of %d bytes, %v, want at most %d", len(body), err, heartbeat.MaxReply)
	}
	f, err := token.ParseScopeFile(reply.Scope.Content)
	if err != nil || f.Open(newest.Scope, newest.ID) || !snapshot.truncated {
		t.Errorf("the scope file: %v; it has to close what expires last, and %v that not all fits", err, snapshot.truncated)
	}
}

// TestAccountsDoNotCrowdOthersOut: however many tokens or streams an account has, those of others are still sent to
// relays.
func TestAccountsDoNotCrowdOthersOut(t *testing.T) {
	now := time.Now()
	v := store.Shared{Scopes: []string{"tn_greedy", "tn_modest"}, Closed: []store.Closed{{ID: "modest", Scope: "tn_modest", Expires: now.Add(time.Minute)}}}
	for n := range maxClosed {
		v.Closed = append(v.Closed, store.Closed{ID: fmt.Sprint(n), Scope: "tn_greedy", Expires: now.Add(time.Hour)})
	}
	for n := range store.MaxStreams {
		v.Routes = append(v.Routes, store.Route{Scope: "tn_greedy", Namespace: fmt.Sprint(n, strings.Repeat("x", 1000))})
	}
	v.Routes = append(v.Routes, store.Route{Scope: "tn_modest", Namespace: "demo/cam"})
	snapshot, err := newSnapshot(v)
	if err != nil {
		t.Fatal(err)
	}
	if snapshot.file.Open("tn_modest", "modest") {
		t.Error("the modest account's token is open")
	}
	if routes := snapshot.routesFor(revisions{}, "https://origin.example/"); !strings.Contains(string(routes.Content), "demo/cam") {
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
		snapshot, err := newSnapshot(tt.knows)
		if err != nil {
			t.Fatal(err)
		}
		if got := snapshot.scopeFor(revisions{scope: tt.has}) != nil; got != tt.sent || snapshot.foreign(revisions{scope: tt.has}) == tt.sent {
			t.Errorf("%s: sent %v, want %v; foreign %v", tt.name, got, tt.sent, snapshot.foreign(revisions{scope: tt.has}))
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
	snapshot, err := newSnapshot(v)
	if err != nil {
		t.Fatal(err)
	}
	if got := snapshot.newestKey(now); !got.Equal(now.Add(-30 * time.Second)) {
		t.Errorf("the newest key was made %v ago, want 30s", now.Sub(got))
	}
	for after, want := range map[time.Duration]string{0: "k0", 31 * time.Second: "k1"} {
		if got := snapshot.signer(now.Add(after)).ID(); got != want {
			t.Errorf("after %v %s signs, want %s", after, got, want)
		}
	}
}

// TestAlertOutlivesARestart: an undelivered alert is raised again by the next process, a delivered one is not.
func TestAlertOutlivesARestart(t *testing.T) {
	var down atomic.Bool
	var refused, taken atomic.Int32
	down.Store(true)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if down.Load() {
			refused.Add(1)
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		taken.Add(1)
	}))
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	full := heartbeat.Beat{Node: "west-edge1", Seq: 1, Admission: &heartbeat.Admission{Enabled: true, Saturated: true, Busy: 1}}
	i := start(t, cfg)
	i.beat(full)
	eventually(t, "the webhook is tried", func() bool { return refused.Load() > 0 })
	i.stop()

	down.Store(false)
	i = start(t, cfg)
	i.beat(full)
	eventually(t, "both alerts arrive", func() bool { return taken.Load() >= 2 })
	eventually(t, "both are kept", func() bool { all, err := i.s.store.Alerts(t.Context()); return err == nil && len(all) >= 2 })
	i.stop()

	i = start(t, cfg)
	i.beat(full)
	i.stop()
	if log := i.log.String(); strings.Contains(log, "msg=alert ") {
		t.Errorf("what was told is raised again:\n%s", log)
	}
}

// TestAgentThatCannotWrite: a document that an agent cannot write is not sent with every reply.
func TestAgentThatCannotWrite(t *testing.T) {
	var h handouts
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

// TestRecallIsTriedAgain: reading the delivered alerts is retried if the store fails again after it came back.
func TestRecallIsTriedAgain(t *testing.T) {
	s, err := New(t.Context(), settings(t), discard)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.storeCache.ready.Store(false) // as if it had been down at the start
	failures, recalled := 1, 0
	s.storeCache.onConnect = func(context.Context) error {
		if failures > 0 {
			failures--
			return context.DeadlineExceeded
		}
		recalled++
		return nil
	}
	if err := s.storeCache.poll(t.Context()); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("follow = %v, want the error", err)
	}
	for range 2 {
		if err := s.storeCache.poll(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if recalled != 1 {
		t.Errorf("recalled %d times, want once", recalled)
	}
}
