package control

import (
	"bytes"
	"database/sql"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/idempotency"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// creation is a call that adds one row to a table.
type creation struct {
	path, key, body string
	table           string
}

// createNothing are the calls that take an Idempotency-Key and add nothing to the store.
var createNothing = []string{"acknowledge", "confirm-restore", "cordon", "test-alert"}

// needLiveStream are the calls whose retries and audit TestTimedEvents of test/up tries, with a real relay.
var needLiveStream = []string{"add-event"}

// creations prepares an account, and returns a request for each other call that takes an Idempotency-Key.
func (i *instance) creations() map[string]creation {
	i.t.Helper()
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	hook := read[apitypes.NewWebhook](i.call("POST", "/v1/webhooks", key, `{"url":"http://127.0.0.1:1/"}`).want(201)).ID
	i.reportRun(scope + "/cam")
	i.reportArchiveAddress()
	ofStream := `{"stream":"` + stream + `"}`
	return map[string]creation{
		"add-account":     {"/v1/accounts", testOperator, `{"name":"new"}`, "accounts"},
		"add-account-key": {"/v1/accounts/" + scope + "/keys", testOperator, "", "account_keys"},
		"add-stream":      {"/v1/streams", key, `{"namespace":"new","with_key":true,"seats":3}`, "streams"},
		"add-stream-key":  {"/v1/streams/" + stream + "/keys", key, "", "stream_keys"},
		"add-webhook":     {"/v1/webhooks", key, `{"url":"http://127.0.0.1:1/new"}`, "webhooks"},
		"test-webhook":    {"/v1/webhooks/" + hook + "/test", key, "", "webhook_events"},
		"publisher-token": {"/v1/tokens/publisher", key, ofStream, "tokens"},
		"viewer-token":    {"/v1/tokens/viewer", key, ofStream, "seats"},
		"clip":            {"/v1/recordings/rc_a/clip", key, "", "tokens"},
		"timeline-clip":   {"/v1/timelines/tl_a/clip", key, "", "tokens"},
		"invite":          {"/v1/members/tickets", testOperator, `{"region":"new"}`, "join_tickets"},
	}
}

func (i *instance) reportArchiveAddress() {
	i.t.Helper()
	urls := []string{"https://archive.example/"}
	i.reportService("archive", apitypes.ServiceReport{Kind: apitypes.ArchiveService, Archive: "one", URLs: urls})
}

func (i *instance) attempt(c creation, key string) answer {
	i.t.Helper()
	return i.call("POST", c.path, c.key, c.body, idempotency.Header, key)
}

// retrySettings allow all creations.
func retrySettings(t *testing.T) conf.Control {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	cfg.WebhookNetworks = []string{"127.0.0.1"}
	return cfg
}

// tables looks into the store of an API.
type tables struct {
	t  *testing.T
	db *sql.DB
}

func openTables(t *testing.T, at string) tables {
	driver := "pgx"
	if !store.IsPostgres(at) {
		driver, at = "sqlite", "file:"+at+"?_pragma=busy_timeout(10000)"
	}
	db, err := sql.Open(driver, at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() }) // the test is over
	return tables{t, db}
}

func (s tables) count(table string) (n int) {
	s.t.Helper()
	if err := s.db.QueryRow(`SELECT COUNT(*) FROM ` + table).Scan(&n); err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s tables) exec(statement string, args ...any) {
	s.t.Helper()
	if _, err := s.db.Exec(statement, args...); err != nil {
		s.t.Fatal(err)
	}
}

// TestKeyAndChangeAreSavedTogether: a crash cannot come between the two, since a call whose answer cannot be saved
// creates nothing. A new call that takes a key has to be listed in creations.
func TestKeyAndChangeAreSavedTogether(t *testing.T) {
	cfg := retrySettings(t)
	i := start(t, cfg)
	all, db := i.creations(), openTables(t, cfg.Store)
	var keyed []string
	for _, op := range operationsOf(i.document()["paths"]) {
		if parameters(op)["header "+idempotency.Header] != nil {
			keyed = append(keyed, op["operationId"].(string))
		}
	}
	listed := slices.AppendSeq(slices.Concat(createNothing, needLiveStream), maps.Keys(all))
	if slices.Sort(keyed); !slices.Equal(keyed, slices.Sorted(slices.Values(listed))) {
		t.Errorf("%v take a key, but %v are tested", keyed, listed)
	}
	db.exec(`CREATE TRIGGER fail BEFORE INSERT ON receipts BEGIN SELECT RAISE(ABORT, 'broken'); END`)
	for name, c := range all {
		before := db.count(c.table)
		if got := i.attempt(c, name); got.status != 503 || db.count(c.table) != before {
			t.Errorf("%s: status %d and %d new rows: the handler has to promise its answer",
				name, got.status, db.count(c.table)-before)
		}
	}
	db.exec(`DROP TRIGGER fail`)
	for name, c := range all {
		if got := i.attempt(c, name); got.status/100 != 2 {
			t.Errorf("%s: its failure was kept: %s", name, got.body)
		}
	}
}

// race makes each call several times at once, spread over instances, and returns the answers by the name of the call.
func race(t *testing.T, db tables, all map[string]creation, instances ...*instance) map[string]answer {
	t.Helper()
	first := make(map[string]answer)
	for name, c := range all {
		before, answers := db.count(c.table), make([]answer, 6)
		var racing sync.WaitGroup
		for n := range answers {
			racing.Go(func() { answers[n] = instances[n%len(instances)].attempt(c, name) })
		}
		racing.Wait()
		fresh := 0
		for _, got := range answers {
			if got.status/100 != 2 || got.status != answers[0].status || got.body != answers[0].body {
				t.Errorf("%s: %d %s beside %d %s", name, got.status, got.body, answers[0].status, answers[0].body)
			}
			if got.header.Get(replayedHeader) == "" {
				fresh++
			}
		}
		if added := db.count(c.table) - before; added != 1 || fresh != 1 {
			t.Errorf("%s: %d new rows and %d answers that are no replays, want one of each", name, added, fresh)
		}
		first[name] = answers[0]
	}
	return first
}

func TestRetriesGetTheFirstAnswer(t *testing.T) {
	cfg := retrySettings(t)
	cfg.Account.Streams, cfg.Account.StreamKeys = 2, 2 // the first attempts take the last places
	i := start(t, cfg)
	all, db := i.creations(), openTables(t, cfg.Store)
	first := race(t, db, all, i)
	audited := db.count("changes")

	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), now(), &backup); err != nil {
		t.Fatal(err)
	}
	secrets := regexp.MustCompile(`\b(ak|sk|jt)_\w+|eyJ[\w.-]+`)
	kept := backup.String()
	for _, sealed := range regexp.MustCompile(`"answer":"(.*?)"`).FindAllStringSubmatch(kept, -1) {
		decoded, err := base64.RawStdEncoding.DecodeString(sealed[1])
		if err != nil {
			t.Fatal(err)
		}
		kept += string(decoded)
	}
	for name, got := range first {
		for _, secret := range secrets.FindAllString(got.body, -1) {
			if strings.Contains(kept, secret) {
				t.Errorf("the store has the secret of %s", name)
			}
		}
	}

	i.stop()
	i = start(t, cfg)
	for name, c := range all {
		if got := i.attempt(c, `"`+name+`"`); got.status != first[name].status || got.body != first[name].body {
			t.Errorf("%s after a restart: %d %s, want %s", name, got.status, got.body, first[name].body)
		}
	}
	if n := db.count("changes"); n != audited {
		t.Errorf("retries have added %d entries to the audit trail", n-audited)
	}
	i.call("POST", "/v1/tokens/ingest", read[Stream](first["add-stream"]).Key, "").want(200)
}

func TestRetriesAtAnotherInstance(t *testing.T) {
	testtool.Slow(t)
	cfg := retrySettings(t)
	cfg.Store = testpostgres.Start(t).Database()
	one, other := start(t, cfg), start(t, cfg)
	all := one.creations()
	other.reportArchiveAddress()
	if err := other.s.docs.Refresh(t.Context()); err != nil {
		t.Fatal(err)
	}
	race(t, openTables(t, cfg.Store), all, one, other)
}

func TestKeyIsForOneRequestOfOneCaller(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	_, stranger := i.account()
	second := read[struct{ Key string }](i.call("POST", "/v1/accounts/"+scope+"/keys", testOperator, "").want(201)).Key
	c := creation{path: "/v1/streams", key: key, body: `{"namespace":"a","public":true}`}
	first := i.attempt(c, "k").want(201)

	c.body = `{ "public": true, "namespace": "a" }`
	if got := i.attempt(c, "k").want(201); got.body != first.body {
		t.Errorf("in another spelling: %s", got.body)
	}
	i.attempt(c, "another").wantCode(409, codeExists)
	i.attempt(creation{path: c.path, key: key, body: `{"namespace":"b"}`}, "k").wantCode(422, codeKeyReused)
	webhook := creation{path: "/v1/webhooks", key: key, body: `{"url":"https://a.example"}`}
	i.attempt(webhook, "k").wantCode(422, codeKeyReused)
	i.attempt(creation{path: c.path, key: second, body: c.body}, "k").wantCode(422, codeKeyReused)
	for _, wrong := range []string{"", `"open`, strings.Repeat("k", idempotency.MaxKey+1)} {
		i.attempt(c, wrong).wantCode(400, codeInvalid)
	}
	if got := i.attempt(creation{path: c.path, key: stranger, body: c.body}, "k").want(201); got.body == first.body {
		t.Error("another account gets the same stream")
	}
	i.call("DELETE", "/v1/accounts/"+scope+"/keys/first", testOperator, "").want(204)
	i.attempt(c, "k").wantCode(401, codeUnauthorized)
}

func TestKeysExpireAndAreBounded(t *testing.T) {
	cfg := settings(t)
	cfg.Account.IdempotencyKeys = 2
	i, db := start(t, cfg), openTables(t, cfg.Store)
	_, key := i.account()
	_, stranger := i.account()
	add := func(by, name, key string) answer {
		return i.attempt(creation{path: "/v1/streams", key: by, body: `{"namespace":"` + name + `"}`}, key)
	}
	stream := read[Stream](add(key, "a", "1").want(201)).ID
	add(key, "b", "2").want(201)
	add(key, "c", "3").wantCode(429, codeTooManyKeys)
	add(key, "a", "1").want(201)
	add(stranger, "c", "3").want(201)
	i.attempt(creation{path: "/v1/tokens/viewer", key: key, body: `{"stream":"` + stream + `"}`}, "4").want(200)

	for after, want := range map[time.Duration]int{0: 4, 10 * time.Minute: 3, 23 * time.Hour: 3, 24 * time.Hour: 0} {
		if n := db.count(fmt.Sprint(`receipts WHERE expires_ms > `, now().Add(after).UnixMilli())); n != want {
			t.Errorf("%d keys are left after %v, want %d", n, after, want)
		}
	}
	db.exec(`UPDATE receipts SET expires_ms = 1`)
	eventually(t, "an expired key is free", func() bool { return add(key, "c", "1").status == 201 })
}

// TestRetryKeepsItsPlaceInTheWaitingRoom: an answer that says to wait is not kept, so the same request gets a seat later.
func TestRetryKeepsItsPlaceInTheWaitingRoom(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"a","seats":0}`)
	c := creation{path: "/v1/tokens/viewer", key: key, body: `{"stream":"` + stream + `"}`}
	if first, again := i.attempt(c, "k").want(202), i.attempt(c, "k").want(202); again.body != first.body {
		t.Errorf("%s, and then %s", first.body, again.body)
	}
	i.call("PATCH", "/v1/streams/"+stream, key, `{"seats":1}`).want(200)
	if first, again := i.attempt(c, "k").want(200), i.attempt(c, "k").want(200); again.body != first.body {
		t.Errorf("%s, and then %s", first.body, again.body)
	}
}

// TestAnswerWithoutAPromiseIsKept: a handler that does nothing about keys is still called only once.
func TestAnswerWithoutAPromiseIsKept(t *testing.T) {
	cfg := retrySettings(t)
	i, db := start(t, cfg), openTables(t, cfg.Store)
	c := creation{"/v1/fleet/eu-edge/cordon", testOperator, `{"on":true}`, "changes"}
	race(t, db, map[string]creation{"cordon": c}, i)
}

// TestRetriedTokensWaitForAHandover: a call with a key gets no token before its stream opens either.
func TestRetriedTokensWaitForAHandover(t *testing.T) {
	testtool.Slow(t)
	i := start(t, settings(t))
	_, key := i.account()
	i.call("DELETE", "/v1/streams/"+i.stream(key, `{"namespace":"a"}`), key, "").want(204)
	id := i.stream(key, `{"namespace":"a"}`)
	stream, err := i.s.store.Stream(t.Context(), id)
	if err != nil || stream.Opens.IsZero() {
		t.Fatalf("the stream opens at %v, %v", stream.Opens, err)
	}
	var asking sync.WaitGroup
	for _, path := range []string{"/v1/tokens/viewer", "/v1/tokens/publisher"} {
		asking.Go(func() {
			c := creation{path: path, key: key, body: `{"stream":"` + id + `"}`}
			first := i.attempt(c, path)
			if time.Now().Before(stream.Opens) || first.status != 200 || i.attempt(c, path).body != first.body {
				t.Errorf("%s at %v: %d %s", path, time.Since(stream.Opens), first.status, first.body)
			}
		})
	}
	asking.Wait()
}
