package auth

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

// A viewer can connect a moment before the relay learns which recordings of the stream are public.
func TestPublicRecordingsReachOpenSessions(t *testing.T) {
	const stream, public, private = "st_abcdefghijklmnop", "20270101T000000Z-public", "20270101T000000Z-private"
	before := token.Account{}
	after := token.Account{PublicRecordings: map[string][]string{stream: {replay.RecordingID("tn_a/show", public)}}}
	for _, tc := range []struct {
		holder  string
		account token.Account
		run     string
		want    bool
	}{
		{tokenid.AnonymousPrefix + "1", before, public, false},
		{tokenid.AnonymousPrefix + "1", after, public, true},
		{tokenid.AnonymousPrefix + "1", after, private, false},
		{tokenid.AnonymousPrefix + "1", token.Account{PublicRecordings: map[string][]string{stream: nil}}, public, false}, // rewinding is off
		{tokenid.AnonymousPrefix + "1", token.Account{PublicRecordings: after.PublicRecordings, Held: []string{"show"}}, public, false},
		{"alice", after, public, false},
	} {
		for root, name := range map[string]string{"": "tn_a/show", "tn_a": "show", "tn_a/show": ""} {
			all, err := token.ParsePattern(token.Join(name, "**"))
			if err != nil {
				t.Fatal(err)
			}
			file := &token.ScopeFile{Scopes: map[string]token.Account{"tn_a": tc.account}}
			g := Grant{
				Root: root, Subscribe: token.Patterns{all}, Holder: tc.holder, TokenID: tokenid.New(stream, "1"), Scope: "tn_a", Stream: "tn_a/show",
				ScopeFile: func() *token.ScopeFile { return file },
			}
			if got := g.MaySubscribe(replay.Path(name, tc.run)); got != tc.want {
				t.Errorf("%+v, at %q: got %t", tc, root, got)
			}
		}
	}
}
