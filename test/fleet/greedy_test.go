//go:build e2e

package fleet

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// TestAccountAtEveryLimit: beside an account that is at every limit, another one's new stream works on all relays, and the
// status page is green. The limits are small, but the names would not fit into a reply to a heartbeat.
func TestAccountAtEveryLimit(t *testing.T) {
	t.Parallel()
	f, _ := greedyFleet(t, conf.AccountLimits{Streams: 1450, NameBytes: 1 << 20, StreamKeys: 100, Tokens: 2000, ClosedTokens: 200, Waiting: 100})
	newStreamWorks(t, f)
}

// greedy is an account at its limits.
type greedy struct {
	scope, key string
	limits     conf.AccountLimits
}

// openTokens is how many of its tokens are not closed yet, from "open1" on.
const openTokens = 1000

// greedyFleet starts a fleet with such an account. All its names are as long as they can be, and JSON takes six bytes for
// each of theirs: that is above the limit for names, as in a store of an earlier release.
func greedyFleet(t *testing.T, limits conf.AccountLimits) (*testfleet.Fleet, greedy) {
	t.Helper()
	f := testfleet.NewTwoRegions(t)
	f.Control.Set(testfleet.Settings{
		"account.streams": limits.Streams, "account.name_bytes": limits.NameBytes, "account.stream_keys": limits.StreamKeys,
		"account.tokens": limits.Tokens, "account.closed_tokens": limits.ClosedTokens, "account.waiting": limits.Waiting,
	})
	f.Start(t, f.Control)
	var account struct{ Scope, Key string }
	f.Must(t, "POST", "/v1/accounts", testfleet.OperatorKey, map[string]any{"name": strings.Repeat("<", 200)}, &account)
	testproc.Terminate(t, f.Control.Process)
	g := greedy{account.Scope, account.Key, limits}
	g.fill(t, f.Folder.Path(state.Store))
	f.StartAll(t)
	for _, call := range []struct {
		path  string
		body  map[string]any
		limit int
	}{
		{"/v1/streams", map[string]any{"namespace": "more"}, limits.Streams},
		{"/v1/streams/st_1/keys", map[string]any{}, limits.StreamKeys},
		{"/v1/tokens/viewer", map[string]any{"stream": "st_1"}, limits.Tokens},
		{"/v1/tokens/viewer", map[string]any{"stream": "st_100"}, limits.Waiting},
	} {
		if err := f.Ask("POST", call.path, g.key, call.body, nil); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("limit of %d ", call.limit)) {
			t.Fatalf("%s %v = %v, want a refusal at %d", call.path, call.body, err, call.limit)
		}
	}
	return f, g
}

// fill writes to the store what would take the API a long time.
func (g greedy) fill(t *testing.T, store string) {
	t.Helper()
	db, err := sql.Open("sqlite", store)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	later := time.Now().Add(time.Hour).UnixMilli()
	for _, rows := range []struct {
		n           int
		into, value string
	}{
		{g.limits.Streams, "streams (id, scope, namespace, seats, public, created_ms, protected)",
			fmt.Sprintf("'st_' || n, '%s', substr(n || '%s', 1, 1024), CASE WHEN n > 1 THEN 0 END, 1, 1, 1", g.scope, strings.Repeat("&", 1024))},
		{g.limits.StreamKeys, "stream_keys (id, stream, name, secret_hash, created_ms)",
			fmt.Sprintf("'key_' || n, 'st_' || (2 + n / 100), '%s', n, 1", strings.Repeat("&", 200))},
		{g.limits.Waiting, "waiting (stream, ticket, place, seen_ms)", fmt.Sprintf("'st_' || (2 + n / 10000), n, n, %d", time.Now().UnixMilli())},
		{openTokens, "tokens (id, scope, stream, subject, publisher, issued_ms, expires_ms)", fmt.Sprintf("'open' || n, '%s', 'st_1', n, 0, 1, %d", g.scope, later)},
		{g.limits.Tokens - openTokens, "closed (id, scope, expires_ms)", fmt.Sprintf("hex(randomblob(16)), '%s', %d + n", g.scope, later)},
	} {
		_, err := db.ExecContext(t.Context(), `WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < ?)
			INSERT INTO `+rows.into+` SELECT `+rows.value+` FROM c`, rows.n)
		if err != nil {
			t.Fatalf("%s: %v", rows.into, err)
		}
	}
}

// newStreamWorks returns the time from the creation of an account until its stream has been watched at every relay.
func newStreamWorks(t *testing.T, f *testfleet.Fleet) time.Duration {
	t.Helper()
	began := time.Now()
	stream := f.OpenStream(t)
	f.PublishAt(t, stream, f.Origin)
	var seat struct{ Broadcast, Token string }
	f.Must(t, "POST", "/v1/play/"+stream+"/admit", "", nil, &seat)
	var viewers []*testproc.Process
	for _, r := range f.Relays {
		cmd := f.ClientCommand(seat.Token, "subscribe", r.AccountURL(), "--name", seat.Broadcast, "--json", "--count", "1")
		viewers = append(viewers, testproc.Start(t, "viewer-"+r.ID(), cmd))
	}
	for _, v := range viewers {
		v.Succeed(t)
	}
	took := time.Since(began)
	f.AwaitState(t, "up")
	return took
}
