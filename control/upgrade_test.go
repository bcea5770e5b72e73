package control

import (
	"database/sql"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/token"
)

// firstAnswers are responses of the release that wrote a store. The keys of Keys and Scopes are accounts.
type firstAnswers struct {
	Keys, Scopes, Streams         map[string]string
	Publisher, Anna, Bert, Closed struct{ Token string }
	Waiting                       struct{ Ticket string }

	Accounts, StreamsA, StreamsB, Usage any
	Tokens                              map[string]any

	// From schema 9 on.
	SecondKey, StreamKey, SuspendedKey string
	Changes                            []any

	// From schema 23 on.
	Joined []string // the ids of relays that have joined

	// From schema 35 on.
	At        time.Time
	Responses map[string]object // to an operator at that time, by path
}

// moveToNow shifts all times in a store so that its last token was issued now.
func moveToNow(t *testing.T, at string) (by time.Duration) {
	t.Helper()
	db, err := sql.Open("sqlite", at)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var ms int64
	err = db.QueryRow(`SELECT $1 - MAX(issued_ms) FROM tokens`, time.Now().UnixMilli()).Scan(&ms)
	for _, table := range []string{
		`tokens SET issued_ms = issued_ms + $1, expires_ms = expires_ms + $1`,
		`seats SET since_ms = since_ms + $1, turn_ends_ms = turn_ends_ms + $1, expires_ms = expires_ms + $1`,
		`waiting SET seen_ms = seen_ms + $1`,
		`closed SET expires_ms = expires_ms + $1`,
	} {
		_, failed := db.Exec(`UPDATE `+table, ms)
		err = errors.Join(err, failed)
	}
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(ms) * time.Millisecond
}

// TestReleasedStores: with the store of each release this API gives the same responses, and relays accept the issued
// tokens.
func TestReleasedStores(t *testing.T) {
	testtool.Slow(t)
	for _, schema := range []string{"schema-1", "schema-9", "schema-17", "schema-23", "schema-35"} {
		t.Run(schema, func(t *testing.T) { testReleasedStore(t, "internal/store/testdata/"+schema+"/") })
	}
}

func testReleasedStore(t *testing.T, dir string) {
	for name, fill := range map[string]func(at string) error{
		"file": func(at string) error { return os.WriteFile(at, golden.Gunzip(t, dir+"control.db.gz"), 0o600) },
		"backup": func(at string) error {
			s, err := store.Open(at)
			if err != nil {
				return err
			}
			defer s.Close()
			return s.Restore(t.Context(), time.Now(), strings.NewReader(golden.Read(t, dir+"backup.jsonl")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := fleetSettings(t)
			cfg.KeyRotation, cfg.UsageKeep = 100*365*24*time.Hour, 100*365*24*time.Hour // the store is from 2026
			cfg.Store = filepath.Join(t.TempDir(), "released.db")
			if err := fill(cfg.Store); err != nil {
				t.Fatal(err)
			}
			had := golden.JSON[firstAnswers](t, dir+"expected.json")
			by := moveToNow(t, cfg.Store)
			had.move(t, by)
			i := start(t, cfg)
			if name == "backup" { // its public streams wait for an archive to say that none has been closed since
				id, _ := i.s.store.Identity(t.Context())
				(&fakeArchive{kept: apitypes.WithdrawalReport{Store: id, Synced: time.Now().UnixMilli()}}).report(i)
			}
			i.answersAsFirst(had)
			if had.Changes != nil {
				i.checkKeysAndChanges(had)
			}
			i.seatsAsFirst(had)
			i.relaysAsFirst(had, time.Now().Add(-by))
		})
	}
}

// move shifts the responses like moveToNow.
func (had *firstAnswers) move(t *testing.T, by time.Duration) {
	t.Helper()
	for _, v := range had.Tokens["tokens"].([]any) {
		listed := v.(map[string]any)
		for _, field := range []string{"issued", "expires"} {
			at, err := time.Parse(time.RFC3339, listed[field].(string))
			if err != nil {
				t.Fatal(err)
			}
			listed[field] = at.Add(by).Format(time.RFC3339Nano)
		}
	}
}

// answersAsFirst: with the old keys all lists are the same.
func (i *instance) answersAsFirst(had firstAnswers) {
	i.t.Helper()
	for _, tc := range []struct {
		path, key string
		want      any
	}{
		{"/v1/accounts", testOperator, had.Accounts},
		{"/v1/streams", had.Keys["a"], had.StreamsA},
		{"/v1/streams", had.Keys["b"], had.StreamsB},
		{"/v1/tokens", had.Keys["a"], had.Tokens},
		{"/v1/usage?from=2026-11-30T00:00:00Z&to=2026-12-02T00:00:00Z", had.Keys["a"], had.Usage},
	} {
		if diff := cmp.Diff(tc.want, read[any](i.call("GET", tc.path, tc.key, "").want(200)), golden.AddedFields); diff != "" {
			i.t.Errorf("GET %s (-first release +now):\n%s", tc.path, diff)
		}
	}
}

// checkKeysAndChanges checks what schema 9 holds besides: further keys, suspensions and the audit trail.
func (i *instance) checkKeysAndChanges(had firstAnswers) {
	i.t.Helper()
	var changes []any
	for line := range strings.Lines(i.call("GET", "/v1/changes", testOperator, "").want(200).body) {
		var change any
		if err := json.Unmarshal([]byte(line), &change); err != nil {
			i.t.Fatal(err)
		}
		changes = append(changes, change)
	}
	if diff := cmp.Diff(had.Changes, changes, golden.AddedFields); diff != "" {
		i.t.Errorf("the audit trail (-then +now):\n%s", diff)
	}
	i.call("GET", "/v1/streams/"+had.Streams["pub"], had.SecondKey, "").want(200)
	i.call("POST", "/v1/tokens/ingest", had.StreamKey, "").want(200)
	i.call("POST", "/v1/tokens/publisher", had.SuspendedKey, `{"stream":"`+i.stream(had.SuspendedKey, `{"namespace":"new"}`)+`"}`).want(403)
}

// seatsAsFirst: a stream with two seats has two viewers, and one is waiting.
func (i *instance) seatsAsFirst(had firstAnswers) {
	i.t.Helper()
	admit := "/v1/play/" + had.Streams["pub"] + "/admit"
	if w := read[Waiting](i.call("POST", admit, "", "").want(202)); w.Position != 2 {
		i.t.Errorf("somebody new is number %d of the queue, want 2", w.Position)
	}
	if w := read[Waiting](i.call("POST", admit, "", `{"ticket":"`+had.Waiting.Ticket+`"}`).want(202)); w.Position != 1 {
		i.t.Errorf("who waited before is number %d of the queue, want 1", w.Position)
	}
	i.call("POST", "/v1/tokens/viewer", had.Keys["a"], `{"stream":"`+had.Streams["pub"]+`","subject":"anna"}`).want(200)
	i.call("POST", "/v1/tokens/viewer", had.Keys["b"], `{"stream":"`+had.Streams["none"]+`"}`).want(202)
}

// relaysAsFirst: relays accept the issued tokens except the closed one. A cordoned relay is not offered.
func (i *instance) relaysAsFirst(had firstAnswers, then time.Time) {
	i.t.Helper()
	i.beatAll(1)
	want := append([]string{"east-edge1"}, had.Joined...)
	if got := i.offered(had.Keys["a"], had.Streams["free"]); !slices.Equal(got, want) {
		i.t.Errorf("offered %v, want %v", got, want)
	}
	relay := i.scopeFile(heartbeat.Beat{Node: "east-edge1", Seq: 2})
	for _, given := range []struct{ Token string }{had.Publisher, had.Anna, had.Bert} {
		if _, scope, err := relay.Verify(then, given.Token); err != nil || scope != had.Scopes["a"] {
			i.t.Errorf("a token of the first release: %q, %v, want %q", scope, err, had.Scopes["a"])
		}
	}
	var refused *token.Error
	if _, _, err := relay.Verify(then, had.Closed.Token); !errors.As(err, &refused) || refused.Code != token.Closed {
		i.t.Errorf("the token that was closed: %v", err)
	}
}

// TestReleasedAnswers opens the store of 0.5.0 at the time when it was written, before its evidence and receipts have
// expired. Prices, timelines, a viewer's diagnosis, the plan of trees and the answer to a repeated call are as they were.
func TestReleasedAnswers(t *testing.T) {
	const dir = "internal/store/testdata/schema-35/"
	had := golden.JSON[firstAnswers](t, dir+"expected.json")
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(had.At))
		cfg := fleetSettings(t)
		cfg.FleetFile = write(t, "fleet.json", golden.Read(t, dir+"fleet.json"))
		cfg.Store = write(t, "released.db", string(golden.Gunzip(t, dir+"control.db.gz")))
		i := startStepped(t, cfg)
		err := i.s.planning.Load(t.Context())
		if err != nil || i.s.planning.Status().Issued == nil || strings.Contains(i.log.String(), "cannot be used") {
			t.Errorf("the saved plan is not in force: %v\n%s", err, i.log)
		}
		again := i.call("POST", "/v1/accounts/"+had.Scopes["a"]+"/keys", testOperator, `{"name":"web site"}`, "Idempotency-Key", "second-key")
		if got := read[struct{ Key string }](again.want(201)); got.Key != had.SecondKey {
			t.Errorf("the repeated call made the key %s, want %s", got.Key, had.SecondKey)
		}
		// The link has the price of the fleet file, which has none for viewers.
		if got := read[apitypes.Costs](i.call("GET", "/v1/costs", testOperator, "").want(200)); got.Cost != 0.000003 || got.UnpricedBytes < 70_000 {
			t.Errorf("the costs are %+v", got)
		}
		had.Responses["/v1/prices"]["general"] = object{"between_regions": 0.02} // 0.5.0 gave 0 for the two that the file lacks
		for path, want := range had.Responses {
			delete(want, "from") // the period that is judged ends at the moment of the request
			delete(want, "to")
			if diff := cmp.Diff(want, read[object](i.call("GET", path, testOperator, "").want(200)), golden.AddedFields); diff != "" {
				t.Errorf("GET %s (-then +now):\n%s", path, diff)
			}
		}
	})
}

// TestUpgradeOpensNothing opens the store of 0.5.0 while its tokens are valid.
func TestUpgradeOpensNothing(t *testing.T) {
	const dir = "internal/store/testdata/schema-35/"
	had := golden.JSON[firstAnswers](t, dir+"expected.json")
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(had.At))
		cfg := fleetSettings(t)
		cfg.Store = write(t, "released.db", string(golden.Gunzip(t, dir+"control.db.gz")))
		i := startStepped(t, cfg)
		i.beatAll(1)
		cam, private := had.Scopes["a"]+"/demo/cam", had.Scopes["a"]+"/demo/frei ü"
		for _, jwt := range []string{had.Anna.Token, i.renewed(Descriptor{Token: had.Anna.Token}).Token} {
			g := i.grant(jwt)
			if !g.MaySubscribe(cam) || g.MayPublish(cam) || slices.ContainsFunc([]string{replay.Path(cam, "any"), private, cam + "/nested"}, g.MaySubscribe) {
				t.Errorf("a viewer of %s has %+v", cam, i.claims(jwt))
			}
		}
		if i.accepted(had.Closed.Token) {
			t.Error("the token that was closed works again")
		}
		i.call("POST", "/v1/tokens/refresh", had.Closed.Token, "").want(410)
		i.call("POST", "/v1/play/"+had.Streams["free"]+"/admit", "", "").want(404)
		i.call("POST", "/v1/tokens/viewer", had.StreamKey, `{"stream":"`+had.Streams["free"]+`"}`).want(401)
		if g := i.grant(i.issue("viewer", had.Keys["a"], had.Streams["free"], "").Token); !g.MaySubscribe(private) || g.MaySubscribe(replay.Path(private, "kept")) {
			t.Error("want a new ticket to reach its stream, and not the show that had ended")
		}
	})
}
