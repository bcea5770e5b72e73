package control

import (
	"errors"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/store"
)

// TestNamesAreText: new names have no characters that move a terminal's cursor or turn a sentence around. Stored ones can
// still be used, and sent again.
func TestNamesAreText(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"שלום/👩\u200d🚀/a..b/.c"}`)
	for _, name := range []string{`a\u001b[2J`, `a\nb`, `a\tb`, `a\u007f`, `a\u009b`, `a\u202eb`, `a\u2066b`, `a\u200fb`, `a\u2028b`} {
		i.call("POST", "/v1/streams", key, `{"namespace":"`+name+`"}`).want(400)
		for _, call := range [][2]string{{"POST", "accounts"}, {"PATCH", "accounts/" + scope}, {"POST", "accounts/" + scope + "/keys"}, {"POST", "streams/" + stream + "/keys"}} {
			if a := i.call(call[0], "/v1/"+call[1], testOperator, `{"name":"`+name+`"}`).want(400); !strings.Contains(a.body, "U+") {
				t.Errorf("%s does not name the character", a.body)
			}
		}
	}
	for _, path := range []string{"..", "a/../b", "./a"} {
		i.call("POST", "/v1/streams", key, `{"namespace":"`+path+`"}`).want(400)
	}

	const stored = "old\u202e"
	_, err := i.s.store.UpdateAccount(t.Context(), now(), scope, func(a *store.Account) { a.Name = stored })
	if err := errors.Join(err, i.s.store.AddStream(t.Context(), store.Stream{ID: "st_old", Scope: scope, Namespace: "../" + stored, Created: now()})); err != nil {
		t.Fatal(err)
	}
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"name":"`+stored+`","max_viewers":5}`).want(200)
	i.call("PATCH", "/v1/streams/st_old", key, `{"seats":5}`).want(200)
	i.call("POST", "/v1/tokens/viewer", key, `{"stream":"st_old"}`).want(200)
	if trail := i.call("GET", "/v1/changes", testOperator, "").want(200).body; strings.Contains(trail, stored) || !strings.Contains(trail, `old\u202e`) {
		t.Errorf("the audit trail, and so the log, has the name unescaped: %q", trail)
	}
}
