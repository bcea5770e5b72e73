package auth

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/token"
)

// Paths are prefixes only with the setting, and a refusal names it exactly if it would have helped.
func TestTokensAsPrefixes(t *testing.T) {
	key := newKey(t, "k")
	file := keyFileOf(t, key)
	for _, tt := range []struct {
		publish, subscribe []string
		path               string
		role               Role
		off, on            string // the grant, or the code of the refusal
	}{
		{publish: []string{""}, off: ":  | ", on: ": ** | "},
		{publish: []string{"alice", "a/*"}, off: ": a/* alice | ", on: ": a/* alice/** | "},
		{publish: []string{"alice"}, path: "alice/cam", off: CodePath, on: "alice/cam: ** | "},
		{publish: []string{"alice"}, path: "alicia", off: CodePath, on: CodePath},
		{publish: []string{"*/cam"}, path: "alice/cam/hd", off: CodePath, on: CodePath},
		{publish: []string{"alice"}, subscribe: []string{"**"}, path: "alice/cam", role: Publisher, off: CodeRole, on: "alice/cam: ** | **"},
	} {
		claims := token.Claims{Scope: token.Scope{Publish: patterns(t, tt.publish...), Subscribe: patterns(t, tt.subscribe...)}}
		r := Request{Path: tt.path, Role: tt.role, Token: sign(t, key, claims)}
		for on, want := range map[bool]string{false: tt.off, true: tt.on} {
			g, err := mustNew(t, Config{Key: file, Prefixes: on}).Authorize(t.Context(), noon, r)
			got := access(g)
			if err != nil {
				got = refusal(err).Code
				if named := strings.Contains(err.Error(), "auth.prefixes"); named != (tt.off != tt.on) {
					t.Errorf("%+v with prefixes %t: refused with %v", tt, on, err)
				}
			}
			if got != want || g.Exact != (err == nil && !on) {
				t.Errorf("%+v with prefixes %t: %q, exact %t, want %q", tt, on, got, g.Exact, want)
			}
		}
	}
}

func TestServiceGrantsAsPrefixes(t *testing.T) {
	for on, want := range map[bool]string{false: "room:  | alice", true: "room: ** | alice/**"} {
		a := served(t, &operator{answers: []string{`200 {"publish":[""],"subscribe":["alice"]}`}})
		a.service.prefixes = on
		g, err := a.Authorize(t.Context(), noon, Request{Path: "room"})
		if err != nil || access(g) != want || g.Exact == on || g.MaySubscribe("alice/.rewind/1.hang") {
			t.Errorf("with prefixes %t: %+v, %v, want %q without replays", on, g, err, want)
		}
	}
}

func TestPublicRulesAsPrefixes(t *testing.T) {
	cfg := Config{PublicSubscribe: []string{"demo"}}
	if faults := cfg.Check(); len(faults) != 1 || !strings.Contains(faults[0].Error(), "auth.prefixes") {
		t.Errorf("without the setting: %v, want a fault that names it", faults)
	}
	cfg.Prefixes = true
	if g, err := mustNew(t, cfg).Authorize(t.Context(), noon, Request{}); err != nil || access(g) != ":  | demo/**" {
		t.Errorf("with the setting: %q, %v", access(g), err)
	}
}

func TestLinkOfAGrant(t *testing.T) {
	for fields, want := range map[string][2]bool{
		`"link":"peer"`: {true, false}, `"link":"peer","peer":true`: {true, false}, `"peer":false`: {false, false},
		`"link":"upstream"`: {true, true}, `"link":"upstream","peer":true`: {true, true},
	} {
		g, err := served(t, &operator{answers: []string{`200 {"subscribe":["**"],` + fields + `}`}}).Authorize(t.Context(), noon, Request{})
		if got := [2]bool{g.Peer, g.Upstream}; err != nil || got != want {
			t.Errorf("%s: peer and upstream are %v, %v, want %v", fields, got, err, want)
		}
	}
}
