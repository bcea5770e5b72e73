package control

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

func (i *instance) addWebhook(key, url string) apitypes.NewWebhook {
	i.t.Helper()
	return read[apitypes.NewWebhook](i.call("POST", "/v1/webhooks", key, `{"url":"`+url+`"}`).want(201))
}

func (i *instance) webhooks(key string) []apitypes.AccountWebhook {
	i.t.Helper()
	return read[apitypes.WebhookList](i.call("GET", "/v1/webhooks", key, "").want(200)).Webhooks
}

// queued returns a line for each event that a webhook was given since the last call, in an API that sends none.
func (i *steppedAPI) queued(id string) (lines []string) {
	i.t.Helper()
	_, events, err := i.s.store.Webhooks().Oldest(i.t.Context(), id, 100)
	var taken webhook.Progress
	for _, queued := range events {
		var e apitypes.Event
		if err := json.Unmarshal([]byte(queued.Body), &e); err != nil {
			i.t.Fatal(err)
		}
		if taken.Outcomes = append(taken.Outcomes, webhook.Outcome{Seq: queued.Seq}); e.Limit != nil {
			lines = append(lines, fmt.Sprint(e.Type, " ", *e.Limit))
		} else if e.Recording != nil {
			lines = append(lines, fmt.Sprint(e.Type, " ", e.Recording.ID, " ", e.Recording.Stream))
		} else {
			lines = append(lines, fmt.Sprint(e.Type, " ", e.Status.Namespace, " ", e.PreviousEncoder, ">", e.Status.Encoder))
		}
	}
	if err == nil {
		err = i.s.store.Webhooks().Settle(i.t.Context(), map[string]webhook.Progress{id: taken})
	}
	if err != nil {
		i.t.Fatal(err)
	}
	return lines
}

func TestEventsOfAStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		i := startStepped(t, cfg)
		_, key := i.account()
		_, stranger := i.account()
		cam, hook, other := i.stream(key, `{"namespace":"cam"}`), i.addWebhook(key, "https://hooks.test/").ID, i.addWebhook(stranger, "https://hooks.test/").ID
		step := func(what string, tokens map[string][]string, want ...string) {
			t.Helper()
			i.pass(30*time.Second, tokens)
			if got := i.queued(hook); !slices.Equal(got, want) {
				t.Errorf("%s: %q, want %q", what, got, want)
			}
		}
		van := func() string { return i.tokenID("publisher", key, `{"stream":"`+cam+`","encoder":"van"}`) }
		studio := read[struct{ ID, Key string }](i.call("POST", "/v1/streams/"+cam+"/keys", key, "").want(201))
		step("comes", map[string][]string{"a": {van()}}, "stream.live cam >van")
		renewed := van()
		step("renews", map[string][]string{"a": {renewed}})
		step("fails over", map[string][]string{"b": {renewed}})
		i.stop()
		i = startStepped(t, cfg)
		step("the API restarts", nil)
		step("agents are back", map[string][]string{"b": {renewed}})
		step("is replaced", map[string][]string{"b": {i.tokenID("ingest", studio.Key, "")}}, "stream.encoder_changed cam van>"+studio.ID)
		i.call("DELETE", "/v1/streams/"+cam, key, "").want(204)
		step("is deleted", map[string][]string{"b": nil}, "stream.idle cam >"+studio.ID)
		if got := i.queued(other); got != nil {
			t.Errorf("another account is told %q", got)
		}
	})
}

func TestEventsOfLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		i := startStepped(t, cfg)
		scope, key := i.account()
		cam, hook, limits := i.stream(key, `{"namespace":"cam"}`), i.addWebhook(key, "https://hooks.test/").ID, i.s.limits.Notifier(i.s.watch)
		step := func(what string, want ...string) {
			t.Helper()
			for range 2 {
				if err := limits.Round(t.Context(), time.Now()); err != nil {
					t.Fatal(err)
				}
			}
			if got := i.queued(hook); !slices.Equal(got, want) {
				t.Errorf("%s: %q, want %q", what, got, want)
			}
		}
		seat := func() string { return i.tokenID("viewer", key, `{"stream":"`+cam+`","ttl_s":3600}`) }
		send := func(token string, bytes uint64) {
			r := viewing(scope, token, time.Now(), bytes)
			r.Started = r.At
			i.upload("/v1/usage/running", "edge", r)
		}
		i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_viewers":5,"max_month_bytes":1000,"over_limit":"warn"}`).want(200)
		step("nothing is used")
		first, _, _, _ := seat(), seat(), seat(), seat()
		send(first, 800)
		step("four fifths", "limit.near {max_viewers 5 4}", "limit.near {max_month_bytes 1000 800}")
		last := seat()
		send(first, 1000)
		step("all", "limit.reached {max_viewers 5 5}", "limit.reached {max_month_bytes 1000 1000}")
		i.stop()
		i = startStepped(t, cfg)
		limits = i.s.limits.Notifier(i.s.watch)
		step("a restart")
		i.call("DELETE", "/v1/tokens/"+last, key, "").want(204)
		step("one leaves")
		last = seat()
		step("and is back at once")
		i.call("DELETE", "/v1/tokens/"+last, key, "").want(204)
		step("one leaves again")
		time.Sleep(10 * time.Minute)
		step("for long")
		seat()
		step("and is back", "limit.reached {max_viewers 5 5}")
		i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_month_bytes":1100,"max_viewers":null}`).want(200)
		step("another limit", "limit.near {max_month_bytes 1100 1000}")
		time.Sleep(32 * 24 * time.Hour)
		send("next", 900)
		step("the next month", "limit.near {max_month_bytes 1100 900}")
	})
}

// receiver is a webhook on loopback.
type receiver struct {
	*httptest.Server
	mu      sync.Mutex
	headers []http.Header
	bodies  [][]byte
}

func startReceiver(t *testing.T) *receiver {
	r := new(receiver)
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, err := io.ReadAll(req.Body)
		if err != nil || strings.Contains(req.URL.Path, "gone") {
			w.WriteHeader(http.StatusGone)
			return
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.headers, r.bodies = append(r.headers, req.Header), append(r.bodies, body)
	}))
	t.Cleanup(r.Close)
	return r
}

// types checks the signatures of the events, and returns their types. Attempts with one id count once.
func (r *receiver) types(t *testing.T, secret string) (all []string) {
	t.Helper()
	verifier, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		t.Fatal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	seen := make(map[string]bool)
	for n, h := range r.headers {
		var e apitypes.Event
		if err := verifier.Verify(r.bodies[n], h); err != nil || json.Unmarshal(r.bodies[n], &e) != nil {
			t.Fatalf("%s: %v", r.bodies[n], err)
		}
		if id := h.Get("Webhook-Id"); !seen[id] {
			seen[id], all = true, append(all, e.Type)
		}
	}
	return all
}

func TestWebhooksOfAnAccount(t *testing.T) {
	t.Parallel()
	cfg := settings(t)
	cfg.WebhookNetworks = []string{"127.0.0.1"}
	r, i := startReceiver(t), start(t, cfg)
	scope, key := i.account()
	_, stranger := i.account()
	good, gone := i.addWebhook(key, r.URL+"/hidden?hidden"), i.addWebhook(key, r.URL+"/gone/hidden")
	for _, id := range []string{good.ID, gone.ID} {
		i.call("POST", "/v1/webhooks/"+id+"/test", stranger, "").want(404)
		i.call("DELETE", "/v1/webhooks/"+id, stranger, "").want(404)
		i.call("POST", "/v1/webhooks/"+id+"/test", key, "").want(204)
	}
	eventually(t, "one is sent and one dropped", func() bool {
		all := i.webhooks(key)
		return slices.ContainsFunc(all, func(h apitypes.AccountWebhook) bool { return h.ID == good.ID && h.Sent == 1 && h.Waiting == 0 }) &&
			slices.ContainsFunc(all, func(h apitypes.AccountWebhook) bool {
				return h.Dropped == 1 && strings.Contains(h.LastFailure.Reason, "410")
			})
	})
	if got := r.types(t, good.Secret); !slices.Equal(got, []string{apitypes.WebhookTest}) {
		t.Errorf("received %q", got)
	}
	if body := i.call("GET", "/v1/webhooks?scope="+scope, stranger, "").want(200).body; strings.Contains(body, "wh_") {
		t.Errorf("another account sees %s", body)
	}
	for _, url := range []string{"", "hidden", "ftp://hooks.test/hidden", "http://10.0.0.1/hidden", "http://[::ffff:127.0.0.2]/hidden"} {
		i.call("POST", "/v1/webhooks", key, `{"url":"`+url+`"}`).want(400)
	}
	for range webhook.MaxPerAccount - 2 {
		i.addWebhook(key, r.URL)
	}
	i.call("POST", "/v1/webhooks", key, `{"url":"`+r.URL+`"}`).want(409)
	i.call("DELETE", "/v1/webhooks/"+gone.ID, key, "").want(204)
	i.call("POST", "/v1/webhooks?scope="+scope, testOperator, `{"url":"`+r.URL+`/hidden"}`).want(201)
	trail := i.call("GET", "/v1/changes", testOperator, "").want(200).body + i.log.String()
	if all := trail + i.call("GET", "/v1/webhooks?scope="+scope, testOperator, "").want(200).body; !strings.Contains(trail, good.ID) ||
		strings.Contains(all, "hidden") || strings.Contains(all, good.Secret[6:]) || strings.Contains(trail, r.Listener.Addr().String()) {
		t.Errorf("the list, the audit trail and the log:\n%s", all)
	}
}

func TestTwoInstancesTellOfAStreamOnce(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	cfg := settings(t)
	cfg.Store, cfg.WebhookNetworks = testpostgres.Start(t).Database(), []string{"127.0.0.1"}
	r, a, b := startReceiver(t), start(t, cfg), start(t, cfg)
	scope, key := a.account()
	cam, hook := a.stream(key, `{"namespace":"cam"}`), a.addWebhook(key, r.URL)
	encoder, seq := a.tokenID("publisher", key, `{"stream":"`+cam+`"}`), uint64(0)
	a.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_month_bytes":0}`).want(200)
	until := func(what string, running []*instance, so func() bool) {
		t.Helper()
		eventually(t, what, func() bool {
			seq++
			for _, i := range running {
				i.listSessions("origin", seq, encoder)
			}
			return so()
		})
	}
	until("both events are sent", []*instance{a, b}, func() bool { return a.webhooks(key)[0].Sent >= 2 })
	if b.s.watch.Held() {
		a, b = b, a
	}
	until("the bitrate that the other instance has measured is known", []*instance{a, b}, func() bool {
		b.upload("/v1/usage/running", "origin", sessionlog.Record{
			ID: "run-1", At: time.Now(), DurationSeconds: float64(4 * seq), Scope: scope, TokenID: encoder, Kind: sessionlog.Publisher, ReceivedBytes: 4000 * seq,
		})
		s := a.streamStatus(key, cam)
		return s.Bitrate != nil && *s.Bitrate == 8000
	})
	before := a.streamStatus(key, cam)
	a.stop()
	b.call("POST", "/v1/webhooks/"+hook.ID+"/test", key, "").want(204)
	until("the other instance sends", []*instance{b}, func() bool { return b.webhooks(key)[0].Waiting == 0 })
	got := r.types(t, hook.Secret)
	if slices.Sort(got); !slices.Equal(got, []string{apitypes.LimitReached, apitypes.StreamLive, apitypes.WebhookTest}) {
		t.Errorf("received %q", got)
	}
	if after := b.streamStatus(key, cam); !after.Live || !after.Since.Equal(before.Since) {
		t.Errorf("%+v, before %+v", after, before)
	}
}
