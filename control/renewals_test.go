package control

import (
	"database/sql"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestViewersOutliveTheStore: viewers keep watching and keep their seats while the store is read-only or down, for
// longer than the lifetime of a token.
func TestViewersOutliveTheStore(t *testing.T) {
	testtool.Slow(t)
	for name, begin := range map[string]func(t *testing.T, cfg *conf.Control) (fail func() (end func())){
		"full disk": func(t *testing.T, cfg *conf.Control) func() func() {
			fill := storeOnSmallDisk(t, cfg)
			return func() func() { return fill(t) }
		},
		"standby": func(t *testing.T, cfg *conf.Control) func() func() {
			cfg.Store = testpostgres.Start(t).Database()
			return func() func() { return standby(t, cfg.Store) }
		},
		"database down": func(t *testing.T, cfg *conf.Control) func() func() {
			server := testpostgres.Start(t)
			cfg.Store = server.Database()
			return func() func() { server.Kill(); return server.Run }
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := fleetSettings(t)
			fail := begin(t, &cfg)
			cfg.TokenTTL = 4 * time.Second
			i := start(t, cfg)
			_, key := i.account()
			stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1}`)
			now := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
			end := sync.OnceFunc(fail())
			defer end()
			renew := func() {
				t.Helper()
				next := read[Descriptor](i.call("POST", "/v1/tokens/refresh", now.Token, "").want(200))
				if next.Stream != stream || next.Broadcast != "demo/cam" || len(next.Relays) == 0 || next.ExpiresAt < now.ExpiresAt {
					t.Fatalf("a renewal is answered with %+v after %+v", next, now)
				}
				now = next
			}
			renewing := func(what string, so func() bool) {
				t.Helper()
				eventually(t, what, func() bool { renew(); return so() })
			}
			for range 2 { // at the second renewal the seat has expired according to the store
				old := now
				renewing("a token has expired", func() bool { return i.call("POST", "/v1/tokens/refresh", old.Token, "").status == 401 })
			}
			renewing("the API knows that something is wrong", func() bool { return i.storeUp() == "0" })
			i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(503)

			end()
			renewing("the store works again", func() bool { return i.storeUp() == "1" })
			back := time.Now()
			renewing("seats are ended again", func() bool { return time.Since(back) > agentdocs.OutageGrace+sweepPeriod })
			i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202)
			i.call("DELETE", "/v1/tokens/"+now.TokenID, key, "").want(204)
			i.call("POST", "/v1/tokens/refresh", now.Token, "").want(410)
		})
	}
}

// TestRenewalsRaceToRestoreASeat: after an outage, the store takes a seat for expired until a poll or a renewal saves
// the token that was renewed without it. Whoever comes second must still find the seat.
func TestRenewalsRaceToRestoreASeat(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1}`)
	seated := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	db, err := sql.Open("sqlite", cfg.Store+"?_pragma=busy_timeout(10000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for range 10 {
		i.s.docs.Polled(time.Now(), errors.New("outage")) // expired seats are kept for OutageGrace
		if _, err := db.Exec(`BEGIN IMMEDIATE; UPDATE seats SET expires_ms = 1; UPDATE tokens SET expires_ms = 1; COMMIT`); err != nil {
			t.Fatal(err)
		}
		answers := make([]answer, 4)
		var renewing sync.WaitGroup
		for n := range answers {
			renewing.Go(func() { answers[n] = i.call("POST", "/v1/tokens/refresh", seated.Token, "") })
		}
		renewing.Wait()
		for _, a := range answers {
			a.want(200)
		}
	}
}

// standby makes a database read-only until end is called.
func standby(t *testing.T, at string) (end func()) {
	t.Helper()
	db, err := sql.Open("pgx", at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	set := func(what string) {
		for _, q := range []string{`SET default_transaction_read_only = off`, `ALTER SYSTEM ` + what, `SELECT pg_reload_conf()`} {
			if _, err := db.Exec(q); err != nil {
				t.Fatal(err)
			}
		}
	}
	set(`SET default_transaction_read_only = on`)
	return func() { set(`RESET default_transaction_read_only`) }
}

// TestPrivateStreamRenewsNobodyAnonymous: the viewers whom the account has seated stay.
func TestPrivateStreamRenewsNobodyAnonymous(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	anonymous := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	anonymous = read[Descriptor](i.call("POST", "/v1/tokens/refresh", anonymous.Token, "").want(200))
	invited := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200))
	i.call("PATCH", "/v1/streams/"+stream, key, `{"public":false}`).want(200)
	expect := func() {
		t.Helper()
		i.call("POST", "/v1/tokens/refresh", anonymous.Token, "").want(410)
		i.call("POST", "/v1/tokens/refresh", invited.Token, "").want(200)
	}
	expect()
	i.s.store.Close() // tokens are renewed from memory now
	expect()
}
