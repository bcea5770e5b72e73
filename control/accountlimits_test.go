package control

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/access"
)

// TestLimitsOfTheSettings: an account is refused at each limit, and told which; another account is not; and after the limits
// were lowered it keeps what it has.
func TestLimitsOfTheSettings(t *testing.T) {
	cfg := settings(t)
	cfg.Account = conf.AccountLimits{Streams: 3, NameBytes: 20, StreamKeys: 2, Tokens: 3, Waiting: 2}
	i := start(t, cfg)
	refused := func(a answer, status int, limit string) {
		t.Helper()
		if !strings.Contains(a.want(status).body, "limit of "+limit) {
			t.Errorf("%s does not name the limit of %s", a.body, limit)
		}
	}
	var scope, key, open string
	var seat Descriptor
	for range 2 {
		scope, key = i.account()
		open = i.stream(key, `{"namespace":"open","public":true}`)
		full := i.stream(key, `{"namespace":"full","public":true,"seats":0}`)
		refused(i.call("POST", "/v1/streams", key, `{"namespace":"ääääääa"}`), 409, "20 bytes")
		last := i.stream(key, `{"namespace":"ääääää","public":true,"seats":0}`)
		refused(i.call("POST", "/v1/streams", key, `{"namespace":"x"}`), 409, "3 streams")

		i.call("POST", "/v1/streams/"+open+"/keys", key, "").want(201)
		encoder := read[struct{ Key string }](i.call("POST", "/v1/streams/"+full+"/keys", key, "").want(201)).Key
		refused(i.call("POST", "/v1/streams/"+last+"/keys", key, ""), 409, "2 stream keys")

		ticket := read[Waiting](i.call("POST", "/v1/play/"+full+"/admit", "", "").want(202)).Ticket
		i.call("POST", "/v1/play/"+last+"/admit", "", "").want(202)
		refused(i.call("POST", "/v1/play/"+full+"/admit", "", `{"ticket":"made-up"}`), 503, "2 waiting viewers")

		kicked := read[Descriptor](i.call("POST", "/v1/play/"+open+"/admit", "", "").want(200))
		i.call("DELETE", "/v1/tokens/"+kicked.TokenID, key, "").want(204)
		i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+open+`"}`).want(200)
		i.call("POST", "/v1/play/"+open+"/admit", "", "").want(200)
		seat = read[Descriptor](i.call("POST", "/v1/play/"+open+"/admit", "", "").want(200))
		refused(i.call("POST", "/v1/play/"+open+"/admit", "", ""), 503, "3 tokens")
		i.call("POST", "/v1/tokens/ingest", encoder, "").want(200) // viewers do not keep publishers out
		refused(i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+open+`"}`), 409, "3 tokens")
		refused(i.call("POST", "/v1/tokens/ingest", encoder, ""), 409, "3 tokens")
		i.call("POST", "/v1/play/"+full+"/admit", "", `{"ticket":"`+ticket+`"}`).want(202)
	}
	i.stop()

	cfg.Account = conf.AccountLimits{Streams: 1, StreamKeys: 1, Tokens: 1, Waiting: 1}
	i = start(t, cfg)
	if all := read[struct{ Streams []Stream }](i.call("GET", "/v1/streams", key, "").want(200)).Streams; len(all) != 3 {
		t.Errorf("%d of 3 streams are left", len(all))
	}
	i.call("PATCH", "/v1/streams/"+open, key, `{"seats":5}`).want(200)
	i.call("POST", "/v1/tokens/refresh", seat.Token, "").want(200)
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_streams":4}`).want(200)
	i.stream(key, `{"namespace":"allowed by the operator"}`)
}

// TestRenewalsDoNotFillTheStore: however often a viewer renews, the seat has one id, and a kick closes all its tokens.
func TestRenewalsDoNotFillTheStore(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	first := read[Descriptor](i.call("POST", "/v1/play/"+i.stream(key, `{"namespace":"a","public":true}`)+"/admit", "", "").want(200))
	last := first
	for range 30 {
		last = read[Descriptor](i.call("POST", "/v1/tokens/refresh", last.Token, "").want(200))
	}
	if all := read[struct{ Tokens []Token }](i.call("GET", "/v1/tokens", key, "").want(200)).Tokens; len(all) != 1 {
		t.Errorf("the seat has %d tokens, want 1", len(all))
	}
	i.call("DELETE", "/v1/tokens/"+first.TokenID, key, "").want(204)
	i.call("POST", "/v1/tokens/refresh", last.Token, "").want(410)
}

// TestKeysAreRateLimited: each account and each kind of call has its own limit, and wrong keys lock nobody out.
func TestKeysAreRateLimited(t *testing.T) {
	cfg := settings(t)
	const once = 1e-6 // a burst of one call, and the next in days
	cfg.WrongKeysPerAddress, cfg.Account.Calls, cfg.Account.TokenCalls = once, once, once
	i := start(t, cfg)
	i.call("GET", "/v1/accounts", "ok_wrong", "").want(401)
	for range 2 {
		_, key := i.account()
		for _, path := range []string{"/v1/accounts", "/v1/streams", "/v1/cluster/connect?node=x"} {
			i.call("GET", path, key+"wrong", "").want(429)
		}
		body := `{"stream":"` + i.stream(key, `{"namespace":"a"}`) + `"}`
		if a := i.call("GET", "/v1/streams", key, "").want(429); a.header.Get("Retry-After") == "" {
			t.Error("429 without Retry-After")
		}
		seat := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, body).want(200))
		i.call("POST", "/v1/tokens/publisher", key, body).want(429)
		i.call("POST", "/v1/tokens/viewer", testOperator, body).want(200)
		i.call("POST", "/v1/tokens/refresh", seat.Token, "").want(200)
		i.call("POST", "/v1/tokens/refresh", "expired", "").want(401)
	}
}

// TestDefaultRateLimits: 5,000 viewer tokens pass at once, 600 other calls and 700 wrong keys do not.
func TestDefaultRateLimits(t *testing.T) {
	cfg, now := conf.Default(), time.Now()
	passed := func(perSecond float64, calls int) (n int) {
		l := access.NewLimiter[string](perSecond)
		for range calls {
			if l.Allow("caller", now) {
				n++
			}
		}
		return n
	}
	if a, b, c := passed(cfg.Account.TokenCalls, 5000), passed(cfg.Account.Calls, 600), passed(cfg.WrongKeysPerAddress, 700); a != 5000 || b != 500 || c != 50 {
		t.Errorf("%d tokens, %d calls and %d wrong keys pass, want 5000, 500 and 50", a, b, c)
	}
}
