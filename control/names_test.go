package control

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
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

// TestLostPublisherIsNamed: the alert has the account's name, and the stream that was published and not the one watched.
func TestLostPublisherIsNamed(t *testing.T) {
	in := new(inbox)
	hook := httptest.NewServer(in)
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	i := start(t, cfg)
	account := read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, `{"name":"Example TV"}`).want(201))
	token := func(kind, name string) string {
		stream := i.stream(account.Key, `{"namespace":"`+name+`"}`)
		return read[Descriptor](i.call("POST", "/v1/tokens/"+kind, account.Key, `{"stream":"`+stream+`"}`).want(200)).TokenID
	}
	ids := []string{token("publisher", "demo/cam"), token("viewer", "other")}
	i.beat(heartbeat.Beat{Node: "east-origin", Seq: 1, Publishers: map[string]int{account.Scope: 1}, Live: &heartbeat.Live{Added: ids}})
	i.beat(heartbeat.Beat{Node: "east-origin", Seq: 2, Live: &heartbeat.Live{Base: 1, Removed: ids[:1]}})
	i.s.raise([]fleet.Alert{{Type: fleet.PublisherGone, Scope: account.Scope, Node: "east-origin", At: time.Now()}})
	eventually(t, "the alert arrives with names", func() bool { return in.has(`"account":"Example TV","streams":"demo/cam",`) == 1 })
}
