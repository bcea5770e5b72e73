//go:build interop

package interop

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/token"
)

// The Rust tools of both generations and we read each other's keys and tokens.
func TestPeersKeysAndTokens(t *testing.T) {
	t.Parallel()
	tools := map[string][]string{"S": {testproc.Peer(t, "moq-token")}, "N": {testproc.Peer(t, "moq"), "auth"}}
	grants := map[string]struct{ flag, pattern string }{"S": {"cam", "cam/**"}, "N": {"cam/*/hd", "cam/*/hd"}}
	for generation, tool := range tools {
		for _, alg := range []string{"HS256", "HS384", "HS512", "RS256", "PS512", "ES256", "ES384", "EdDSA"} {
			t.Run(generation+"/"+alg, func(t *testing.T) {
				theirs := func(stdin string, args ...string) string {
					return strings.TrimSpace(string(tokenTool(t, []byte(stdin), tool[0], slices.Concat(tool[1:], args)...)))
				}
				keyFile := filepath.Join(t.TempDir(), "key.jwk")
				theirKey := theirs("", "generate", "--algorithm", alg)
				k, err := token.ParseKey([]byte(theirKey))
				if err != nil {
					t.Fatal(err)
				}

				if err := os.WriteFile(keyFile, []byte(k.Encode()), 0o600); err != nil { // their key, written by us
					t.Fatal(err)
				}
				grant := grants[generation]
				signed := theirs("", "sign", "--key", keyFile, "--root", "demo", "--publish", grant.flag, "--expires", "4000000000")
				set, err := token.NewKeySet(k)
				if err != nil {
					t.Fatal(err)
				}
				c, err := set.Verify(time.Now(), signed)
				if err != nil {
					t.Fatal(err)
				}
				if c.Root != "demo" || c.Publish.String() != grant.pattern || c.Subscribe != nil || c.Expires.Unix() != 4000000000 {
					t.Errorf("their token reads %+v", c)
				}

				ours, err := token.GenerateKey(alg, "", nil)
				if err != nil {
					t.Fatal(err)
				}
				pattern, err := token.ParsePattern(grant.pattern)
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(keyFile, []byte(ours.Encode()), 0o600); err != nil {
					t.Fatal(err)
				}
				mine, err := ours.Sign(token.Claims{Scope: token.Scope{Root: "demo", Subscribe: token.Patterns{pattern}}, Expires: time.Now().Add(time.Hour)})
				if err != nil {
					t.Fatal(err)
				}
				if out := theirs(mine, "verify", "--key", keyFile); !strings.Contains(out, `"`+grant.flag) {
					t.Errorf("they read our token as %s", out)
				}
			})
		}
	}
}
