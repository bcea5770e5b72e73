package store

import (
	"errors"
	"reflect"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
)

func testWebhooks(t *testing.T, s *Store) {
	ctx, scope, hooks, w := t.Context(), addStream(t, s, nil, nil).Scope, s.Webhooks(), s.NewWatch()
	_, err := w.Claim(ctx, false)
	must(t, err)
	h := webhook.Hook{ID: "wh_a", Scope: scope, Name: "shop", URL: "https://hooks.test/", Secret: []byte{0, 255}, Created: noon}
	must(t, hooks.Add(ctx, h))
	notices := map[quota.Key]quota.Notice{{Scope: scope, What: "max_viewers"}: {Level: quota.Near, Limit: 5, Period: 7}}
	must(t, w.SaveNotices(ctx, notices, []webhook.Event{{Scope: scope, ID: "1"}, {Scope: "tn_other", ID: "x"}, {Scope: scope, ID: "2"}}))
	must(t, hooks.Send(ctx, h.ID, webhook.Event{Scope: scope, ID: "3", Body: "{}"}))
	for range 2 {
		must(t, hooks.Settle(ctx, map[string]webhook.Progress{
			h.ID: {Outcomes: []webhook.Outcome{{Seq: 1, Delivered: true, At: noon}, {Seq: 2}}, Failure: "no", FailedAt: noon}, "wh_deleted": {Failure: "no"},
		}))
	}
	h.Queued, h.Settled, h.Sent, h.Dropped, h.SentAt, h.Failure, h.FailedAt = 3, 2, 1, 1, noon, "no", noon
	got, events, err := hooks.Oldest(ctx, h.ID, 10)
	if err != nil || !reflect.DeepEqual(got, h) || len(events) != 1 || events[0] != (webhook.Event{Scope: scope, ID: "3", Body: "{}", Seq: 3}) {
		t.Errorf("%+v, %+v, %v", got, events, err)
	}
	if got, err := w.Notices(ctx); err != nil || !reflect.DeepEqual(got, notices) {
		t.Errorf("notices: %v, %v", got, err)
	}
	must(t, s.RemoveAccount(ctx, noon, scope))
	if _, err := hooks.One(ctx, h.ID); !errors.Is(err, ErrNotFound) {
		t.Errorf("the webhook of a deleted account: %v", err)
	}
}
