package control

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/idempotency"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
)

// wantCode ends the test unless the response is a problem with a status and a code.
func (a answer) wantCode(status int, want code) {
	a.t.Helper()
	if got := read[Problem](a.want(status)).Code; got != string(want) {
		a.t.Fatalf("code %q, want %q: %s", got, want, a.body)
	}
}

// manualCodes returns the codes that the manual lists.
func manualCodes(t *testing.T) []string {
	return matches(t, "../docs/reference/control-calls.md", "(?m)^\\| `(\\w+)` \\| [45]\\d\\d")
}

func TestManualListsEveryCode(t *testing.T) {
	if have, listed := matches(t, "codes.go", ` code = "(\w+)"`), manualCodes(t); !slices.Equal(have, listed) {
		t.Errorf("the API has the codes %v, and the manual %v", have, listed)
	}
}

// TestCodes spells the codes out, since clients depend on them.
func TestCodes(t *testing.T) {
	cfg := settings(t)
	cfg.Account.Streams = 2
	i := start(t, cfg)
	scope, key := i.account()
	stream := `{"stream":"` + i.stream(key, `{"namespace":"a"}`) + `"}`
	i.call("POST", "/v1/streams", key, `{"namespace":"a"}`).wantCode(409, "exists")
	i.stream(key, `{"namespace":"b"}`)
	i.call("POST", "/v1/streams", key, `{"namespace":"c"}`).wantCode(409, "limit")
	for range webhook.MaxPerAccount {
		i.call("POST", "/v1/webhooks", key, `{"url":"https://a.example"}`).want(201)
	}
	i.call("POST", "/v1/webhooks", key, `{"url":"https://a.example"}`).wantCode(409, "limit")
	i.call("POST", "/v1/streams", key, `{"namespace":"*"}`).wantCode(400, "invalid")
	i.call("POST", "/v1/streams", key, `{"name":`).wantCode(400, "invalid")
	i.call("POST", "/v1/streams", key, strings.Repeat(" ", smallBody+1)).wantCode(413, "too_large")
	i.call("GET", "/v1/streams/%ff", key, "").wantCode(400, "invalid")
	i.call("GET", "/v1/streams", "", "").wantCode(401, "unauthorized")
	i.call("GET", "/v1/streams/st_x", key, "").wantCode(404, "not_found")
	i.call("GET", "/v1/nothing", key, "").wantCode(404, "no_such_call")
	i.call("PUT", "/v1/streams", key, "").wantCode(405, "no_such_call")
	i.call("GET", "/v1/prices", testOperator, "").wantCode(404, "not_configured")

	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_viewers":0}`).want(200)
	i.call("POST", "/v1/tokens/viewer", key, stream).wantCode(503, "limit")
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"suspended":true}`).want(200)
	i.call("POST", "/v1/tokens/viewer", key, stream).wantCode(503, "suspended")
	i.call("POST", "/v1/tokens/publisher", key, stream).wantCode(403, "suspended")

	for err, want := range map[error]string{
		store.ErrEnded: "seat_ended", store.ErrLost: "seat_unknown", store.ErrCrowded: "waiting_room_full",
		store.ErrTooMany: "limit", errTooMany: "rate_limited", errRemoved: "gone", errReservedName: "conflict",
		errHandover: "unavailable", context.DeadlineExceeded: "unavailable",
		errRole(caller{}.operator, Operate): "forbidden", idempotency.ErrInProgress: "idempotency_key_in_use",
	} {
		if got := i.s.explain(fmt.Errorf("call: %w", err)).Code; got != want {
			t.Errorf("%v has the code %q, want %q", err, got, want)
		}
	}
}

// TestEveryRefusalHasACode makes each call with each kind of key, and with nothing that it needs.
func TestEveryRefusalHasACode(t *testing.T) {
	i := start(t, settings(t))
	_, account := i.account()
	listed := manualCodes(t)
	for name := range operationsOf(i.document()["paths"]) {
		method, path, _ := strings.Cut(strings.NewReplacer("{", "", "}", "").Replace(name), " ")
		for _, key := range []string{"", account, testOperator, testMeter} {
			for _, body := range []string{"", "{}", "["} {
				got := i.call(method, path, key, body)
				if got.status >= 400 && !slices.Contains(listed, read[Problem](got).Code) {
					t.Errorf("%s: %s", name, got.body)
				}
			}
		}
	}
}
