package relay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

func TestOpenSessionsEndWithTheirGrounds(t *testing.T) {
	t.Parallel()
	dir, tokens := t.TempDir(), make(map[string]string)
	for _, kid := range []string{"kept", "removed"} {
		key, err := token.GenerateKey("ES256", kid, nil)
		if err == nil {
			tokens[kid], err = key.Sign(token.Claims{Scope: token.Scope{Publish: token.Patterns{token.Everything}, Subscribe: token.Patterns{token.Everything}}})
		}
		if err != nil || os.WriteFile(filepath.Join(dir, kid+".jwk"), key.JSON(), 0o600) != nil {
			t.Fatal(err)
		}
	}
	rules := func(public ...string) edit {
		return func(c *conf.Relay) { c.Auth = conf.Auth{KeyDir: dir, PublicSubscribe: public} }
	}
	n := start(t, rules("open/**", "closing/**"))
	join := func(path string) *party { return dial(t, n.url("https", path)) }
	w := join("/?jwt="+tokens["kept"]).publish(t, "open/cam", "video")
	staying := join("/open").view(t, "cam", "video")
	removed, closing, narrowed := join("/?jwt="+tokens["removed"]), join("/closing"), join("/")
	n.settled(t, 5)

	if err := os.Remove(filepath.Join(dir, "removed.jwk")); err != nil {
		t.Fatal(err)
	}
	if err := n.reload(rules("open/**")); err != nil {
		t.Fatal(err)
	}
	for p, want := range map[*party]session.CloseError{
		removed:  {Code: session.CodeUnauthorized, Reason: "token-key"},
		closing:  {Code: session.CodeUnauthorized, Reason: "path-not-covered"},
		narrowed: {Code: session.CodeNoError, Reason: "rights changed"},
	} {
		if got := p.closedWith(t); got.Code != want.Code || got.Reason != want.Reason {
			t.Errorf("closed with %v, want %s", got, want.Reason)
		}
	}
	write(t, w, 0, "frame")
	expect(t, staying, 0, "frame")
}
