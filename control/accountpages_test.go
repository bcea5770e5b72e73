package control

import (
	"context"
	"database/sql"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// open returns an operators' page.
func (i *instance) open(key, path string) answer {
	i.t.Helper()
	return i.call("GET", "/operator"+path, "", "", "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(":"+key)))
}

var markup = regexp.MustCompile(`(?s)(<style>.*</style>|<script>.*</script>|<[^>]*>|\s)+`)

// reads checks that the text of a page has these parts in this order, and returns it.
func (a answer) reads(parts ...string) string {
	a.t.Helper()
	text := markup.ReplaceAllString(a.want(200).body, " ")
	rest := text
	for _, part := range parts {
		var ok bool
		if _, rest, ok = strings.Cut(rest, part); !ok {
			a.t.Fatalf("%q is not in its place in: %s", part, text)
		}
	}
	return text
}

func TestPagesOfAccounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(36 * time.Hour) // noon of 2 January
		i := startStepped(t, settings(t))
		add := func(body string) struct{ Scope, Key string } {
			return read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, body).want(201))
		}
		big, near, full := add(`{"name":"Big Top"}`), add(`{"name":"<Near>","max_month_bytes":10000000000,"over_limit":"cut_off"}`), add(`{"max_viewers":1}`)
		if _, err := i.s.store.UpdateAccount(t.Context(), now(), full.Scope, func(a *store.Account) { a.Name = "a\u202eb\x1bc\nd" }); err != nil {
			t.Fatal(err)
		}
		i.tokenID("viewer", full.Key, `{"stream":"`+i.stream(full.Key, `{"namespace":"one"}`)+`"}`)
		cam := i.stream(near.Key, `{"namespace":"cam"}`)
		i.stream(near.Key, `{"namespace":"backstage"}`)
		today, yesterday := viewing(near.Scope, "a", now(), 6e9), viewing(near.Scope, "b", now().AddDate(0, 0, -1), 2.5e9)
		today.TokenID = store.TokenID(cam, "x")
		i.upload("/v1/usage/running", "edge", today, yesterday, viewing(big.Scope, "c", now(), 7e12))

		i.open(testOperator, "/accounts").reads("3 in all, 1 at a limit, 1 near one",
			`a\u202eb\x1bc\nd`, "1 1 of 1 at the limit 0 B", "&lt;Near&gt;", "2 0 8.5 GB of 10 GB near the limit", "Big Top", "7.0 TB", "1 to 3 of 3")
		i.open(testOperator, "/accounts?near=on").reads("1 to 2 of 2")
		i.open(testOperator, "/accounts?q=bIG+t").reads(big.Scope, "1 to 1 of 1") // no random scope has a space
		i.open(testOperator, "/accounts?q="+near.Scope).reads("&lt;Near&gt;", "1 to 1 of 1")
		i.open(testOperator, "/accounts?skip=9223372036854775807").reads("No account was found", "Previous")
		i.open(testOperator, "/accounts?scope="+near.Scope).reads("8.5 GB of 10 GB", "its viewers are cut off",
			"cam "+cam+" never live", "6.0 GB", "backstage", "Sun 2 Jan 6.0 GB", "Sat 1 Jan 2.5 GB")
		i.open(testOperator, "/accounts?scope=tn_gone").want(404)
		i.open(big.Key, "/accounts").want(401)

		for range 100 {
			add("")
		}
		i.open(testOperator, "/accounts").reads("3 in all")
		time.Sleep(pageAge)
		i.open(testOperator, "/accounts").reads("103 in all", "1 to 100 of 103 Next")
		i.open(testOperator, "/accounts?skip=100").reads("101 to 103 of 103 Previous")
	})
}

func TestPagesOfStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, settings(t))
		scope, key := i.account()
		cam := i.stream(key, `{"namespace":"cam"}`)
		of := `{"stream":"` + cam + `"}`
		encoder, ann, bob := i.tokenID("publisher", key, `{"stream":"`+cam+`","encoder":"van"}`), i.tokenID("viewer", key, of), i.tokenID("viewer", key, of)
		i.open(testOperator, "/streams?id="+cam).reads("never live", "Viewers Nothing measured in this time")
		i.pass(50*time.Second, map[string][]string{"origin": {encoder, ann, bob}})
		i.pass(70*time.Second, map[string][]string{"origin": {encoder, ann}})
		i.upload("/v1/usage/running", "origin", sessionlog.Record{
			ID: "run-1", At: time.Now(), DurationSeconds: 120, Scope: scope, TokenID: encoder, Kind: sessionlog.Publisher, ReceivedBytes: 30_000_000,
		})
		i.pass(watchPeriod, map[string][]string{"origin": {encoder, ann}})

		i.open(testOperator, "/streams?id=st_gone").reads("There is no stream st_gone", "cam "+cam+" live since 1 Jan 00:00", "1 2.0 Mbit/s – "+scope)
		page := i.open(testOperator, "/streams?id="+cam)
		page.reads("live since 1 Jan 00:00", "Viewers now 1 peak 2", "2.0 Mbit/s encoder van",
			"Viewers peak 2 2 1 0", "00:00:00 UTC 2 1 Jan 00:01:00 UTC 1 1 Jan 00:02:00 UTC 1", "Bitrate mean 2.0 Mbit/s", "00:02:00 UTC 2.0 Mbit/s")
		if line := `d="M57 0.0h1V50.0h1V50.0h1"`; !strings.Contains(page.body, line) {
			t.Errorf("the chart has no line %s", line)
		}
		for _, last := range []string{"24h", "7d", "31d"} {
			i.open(testOperator, "/streams?id="+cam+"&last="+last).reads("Viewers peak 2", "1 Jan 00:00:00 UTC 2", "Bitrate", "1 Jan 00:00:00 UTC 2.0 Mbit/s")
		}
	})
}

func TestPageOfAReader(t *testing.T) {
	const reader = "ok_reader0123456789abcdef0123"
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
	cfg.OperatorKeyFile = write(t, "operators", testOperator+"\n"+reader+" ann read\n")
	i := start(t, cfg)
	for key, want := range map[string]bool{testOperator: true, reader: false} {
		if got := strings.Contains(i.open(key, "/relays").want(200).body, `method="post"`); got != want {
			t.Errorf("actions for %s: %v", key, got)
		}
	}
}

// BenchmarkAccountsPage has as many accounts as there can be, each with a stream and 28 days of usage.
func BenchmarkAccountsPage(b *testing.B) {
	cfg := settings(b)
	start(b, cfg).stop()
	db, err := sql.Open("sqlite", cfg.Store)
	if err != nil {
		b.Fatal(err)
	}
	numbers := `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d) `
	for _, query := range []string{
		fmt.Sprintf(numbers, store.MaxAccounts) + `INSERT INTO accounts (scope, name, secret_hash, created_ms, max_streams) SELECT 'tn_' || i, 'Studio ' || i, i, 0, 5 FROM n`,
		`INSERT INTO streams (id, scope, namespace, public, created_ms) SELECT 'st_' || scope, scope, 'cam', 0, 0 FROM accounts`,
		fmt.Sprintf(numbers+`INSERT INTO usage_sums (grain, start_ms, scope, stream, region, kind, sessions, duration_ms, sent_bytes, received_bytes)
			SELECT 2, %d + (i - 1) * 86400000, scope, '', '', 'viewer', 1, 1, 1000, 0 FROM n, accounts`, 28, time.Date(now().Year(), now().Month(), 1, 0, 0, 0, 0, time.UTC).UnixMilli()),
	} {
		if _, err := db.Exec(query); err != nil {
			b.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		b.Fatal(err)
	}
	i := start(b, cfg)
	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			i.s.desk.list.entries = nil
			if _, err := i.s.desk.AccountList(context.Background()); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("refresh", func(b *testing.B) {
		for b.Loop() {
			i.open(testOperator, "/accounts?q=studio").want(200)
		}
	})
}
