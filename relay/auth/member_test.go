package auth

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/token"
)

func TestMemberTokens(t *testing.T) {
	now, kid := time.Now(), token.MemberKeyPrefix+"a"
	own, _ := token.GenerateKey("ES256", kid, nil)
	forged, _ := token.GenerateKey("ES256", kid, nil)
	file := &token.ScopeFile{Members: map[string]*token.Key{kid: own}}
	a, err := New(Config{ScopeFile: func() *token.ScopeFile { return file }})
	if err != nil {
		t.Fatal(err)
	}
	present := func(key *token.Key, cluster bool, expires time.Time) (Grant, error) {
		signed, err := key.Sign(token.Claims{Scope: everything, Cluster: cluster, Expires: expires})
		if err != nil {
			t.Fatal(err)
		}
		return a.Authorize(t.Context(), now, Request{Query: "jwt=" + signed})
	}
	later := now.Add(time.Hour)
	g, err := present(own, true, later)
	if err != nil || !g.Peer || g.ClosedBy(file) || g.Expires.IsZero() {
		t.Fatalf("a member gets %+v, %v", g, err)
	}
	refused := func(_ Grant, err error) {
		if t.Helper(); err == nil {
			t.Error("accepted")
		}
	}
	refused(present(forged, true, later))
	refused(present(own, false, later))
	refused(present(own, true, time.Time{}))
	refused(present(own, true, now.Add(-time.Second)))
	file = new(token.ScopeFile)
	if refused(present(own, true, later)); !g.ClosedBy(file) {
		t.Error("the session of a removed member stays open")
	}
}
