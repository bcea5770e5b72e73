package relay

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/token"
)

// TestRevokedKeyEndsItsSessions: whoever had the key may have made tokens whose ids nobody knows, and that never expire.
func TestRevokedKeyEndsItsSessions(t *testing.T) {
	scopes := newScopeFile(t)
	n := start(t, withAgent(t, scopes, filepath.Join(t.TempDir(), "sessions.jsonl")))
	forged := dial(t, n.url("https", "/tn_x"+scopes.query(t, "tn_x", "forged")))
	next, err := token.GenerateKey("ES256", "next", nil)
	if err != nil {
		t.Fatal(err)
	}
	scopes.key, scopes.now.Keys = next, append(scopes.now.Keys, next)
	scopes.write(t, scopes.now.Scopes)
	eventually(t, "the relay knows both keys", func() bool { return n.state(t).ScopeRev == scopes.now.Rev })
	dial(t, n.url("https", "/tn_x"+scopes.query(t, "tn_x", "real")))
	eventually(t, "both are there", func() bool { return n.state(t).Sessions == 2 })

	scopes.now.Keys = []*token.Key{next}
	scopes.write(t, scopes.now.Scopes)
	if e := forged.closedWith(t); e.Code != session.CodeUnauthorized {
		t.Errorf("closed with %v", e)
	}
	eventually(t, "the other one stays", func() bool { return strings.Join(n.state(t).Live, " ") == "real" })
}
