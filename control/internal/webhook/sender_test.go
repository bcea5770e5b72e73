package webhook_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/delivery"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// rig is a store, and receivers without sockets. That of "http://STATUS/" answers with the status; "silent" never does.
type rig struct {
	t       *testing.T
	store   *store.Store
	down    atomic.Bool // every receiver answers 503
	standby atomic.Bool

	mu  sync.Mutex
	got map[string][]string // ids of the attempts, by host
}

func newRig(t *testing.T) *rig {
	s, err := store.Open(filepath.Join(t.TempDir(), "store.db"))
	r := &rig{t: t, store: s, got: make(map[string][]string)}
	r.must(err)
	t.Cleanup(func() { r.must(s.Close()) })
	r.must(s.Migrate(t.Context()))
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) RoundTrip(req *http.Request) (*http.Response, error) {
	r.mu.Lock()
	r.got[req.Host] = append(r.got[req.Host], req.Header.Get("Webhook-Id"))
	r.mu.Unlock()
	res := &http.Response{StatusCode: http.StatusServiceUnavailable, Body: http.NoBody}
	if r.down.Load() {
		return res, nil
	}
	if _, err := fmt.Sscan(req.Host, &res.StatusCode); err != nil {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	return res, nil
}

func (r *rig) attempts(host string) []string {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.got[host])
}

// account creates one with a webhook at each host. Their ids are the scope followed by 0, 1 and so on.
func (r *rig) account(scope string, hosts ...string) {
	r.must(r.store.AddAccount(r.t.Context(), store.Account{Scope: scope, SecretHash: scope, Created: time.Now()}))
	for i, host := range hosts {
		r.must(r.store.Webhooks().Add(r.t.Context(), webhook.Hook{ID: fmt.Sprint(scope, i), Scope: scope, URL: "http://" + host + "/"}))
	}
}

// publish queues events with the ids from, from+1 and so on, below to, and returns the ids.
func (r *rig) publish(from, to int, scopes ...string) (ids []string) {
	var events []webhook.Event
	for n := from; n < to; n++ {
		ids = append(ids, fmt.Sprint(n))
		for _, scope := range scopes {
			events = append(events, webhook.Event{Scope: scope, ID: fmt.Sprint(n), Body: "{}"})
		}
	}
	r.must(r.store.NewWatch().Save(r.t.Context(), nil, events...))
	return ids
}

func (r *rig) run() (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	s := webhook.NewSender(webhook.Config{
		Store: r.store.Webhooks(), Client: delivery.NewClient(r), Sends: func() bool { return !r.standby.Load() }, Tried: func(bool) {}, Log: slog.New(slog.DiscardHandler),
	})
	var wg sync.WaitGroup
	wg.Go(func() { _ = s.Run(ctx) }) // until it is cancelled
	stop = func() { cancel(); wg.Wait() }
	r.t.Cleanup(stop)
	return stop
}

func (r *rig) counts(id string, waiting, sent, dropped int64, failure string) {
	r.t.Helper()
	synctest.Wait()
	h, err := r.store.Webhooks().One(r.t.Context(), id)
	if err != nil || h.Queued-h.Settled != waiting || h.Sent != sent || h.Dropped != dropped || h.Failure != failure {
		r.t.Errorf("%+v, %v; want %d waiting, %d sent, %d dropped, %q", h, err, waiting, sent, dropped, failure)
	}
}

const unavailable = "the webhook answered 503 Service Unavailable"

func TestEventsArriveInOrderAcrossOutagesAndRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.account("a", "200", "410")
		r.account("b", "201")
		r.down.Store(true)
		ids, stop := r.publish(0, 50, "a"), r.run()
		time.Sleep(time.Minute)
		r.counts("a0", 50, 0, 0, unavailable)
		stop()
		failed := len(r.attempts("200"))
		r.down.Store(false)
		r.standby.Store(true)
		stop = r.run()
		time.Sleep(time.Minute)
		r.counts("a0", 50, 0, 0, unavailable)
		r.standby.Store(false)
		time.Sleep(time.Minute)
		stop()
		r.run()
		time.Sleep(time.Minute)
		if got := r.attempts("200"); failed < 2 || !slices.Equal(got, append(slices.Repeat([]string{"0"}, failed), ids...)) || r.attempts("201") != nil {
			t.Errorf("attempts: %v", got)
		}
		r.counts("a0", 0, 50, 0, unavailable)
		r.counts("a1", 0, 0, 50, "the webhook answered 410 Gone")
	})
}

// A receiver may answer anything while it is being deployed or repaired.
func TestEveryFailureIsRetriedForADay(t *testing.T) {
	for _, status := range []int{302, 400, 401, 403, 404, 503} {
		synctest.Test(t, func(t *testing.T) {
			failure := fmt.Sprint("the webhook answered ", status, " ", http.StatusText(status))
			r := newRig(t)
			r.account("a", fmt.Sprint(status))
			r.publishAt(time.Now().Add(-delivery.RetryFor+20*time.Minute), 1)
			r.run()
			time.Sleep(20 * time.Minute)
			r.counts("a0", 1, 0, 0, failure)
			time.Sleep(6 * time.Minute)
			r.counts("a0", 0, 0, 1, failure)
		})
	}
}

// Events that have waited for more than a day, as while the API was down, still outlast a short failure.
func TestOldEventsAreRetriedToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.account("a", "200")
		r.down.Store(true)
		r.publishAt(time.Now().Add(-2*delivery.RetryFor), 2)
		r.run()
		time.Sleep(20 * time.Minute)
		r.down.Store(false)
		time.Sleep(2 * time.Minute)
		r.counts("a0", 0, 1, 1, unavailable)
	})
}

// publishAt queues events of the account "a" that happened at a time.
func (r *rig) publishAt(at time.Time, count int) {
	for range count {
		r.must(r.store.NewWatch().Save(r.t.Context(), nil, webhook.NewEvent(apitypes.Event{Type: apitypes.WebhookTest, At: at, Scope: "a"})))
	}
}

func TestADeletedWebhookIsLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.account("a", "503", "500")
		r.publish(0, 1, "a")
		r.run()
		time.Sleep(time.Minute)
		r.must(r.store.Webhooks().Remove(t.Context(), "a1"))
		time.Sleep(2 * time.Second)
		before := len(r.attempts("500"))
		time.Sleep(25 * time.Minute)
		if r.counts("a0", 1, 0, 0, unavailable); len(r.attempts("500")) != before {
			t.Errorf("%d attempts after %d", len(r.attempts("500")), before)
		}
	})
}

func TestAFullQueueDropsTheOldest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.account("a", "200")
		r.publish(0, webhook.MaxWaiting, "a")
		r.publish(webhook.MaxWaiting, webhook.MaxWaiting+7, "a")
		r.counts("a0", webhook.MaxWaiting, 0, 7, "")
		if _, events, err := r.store.Webhooks().Oldest(t.Context(), "a0", 1); err != nil || events[0].ID != "7" {
			t.Errorf("the oldest: %v, %v", events, err)
		}
	})
}

func TestThousandsOfSilentWebhooksDelayNoOther(t *testing.T) {
	testtool.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var scopes []string
		for n := range 400 {
			scopes = append(scopes, fmt.Sprintf("a%d-", n))
			r.account(scopes[n], slices.Repeat([]string{"silent"}, webhook.MaxPerAccount)...)
		}
		r.account("z", "silent", "200")
		r.publish(0, 1, scopes...)
		r.run()
		ids := r.publish(0, 50, "z")
		time.Sleep(2 * time.Second)
		if got := r.attempts("200"); !slices.Equal(got, ids) || len(r.attempts("silent")) != 2001 {
			t.Errorf("after 2 s: %v, and %d attempts at the others", got, len(r.attempts("silent")))
		}
	})
}
