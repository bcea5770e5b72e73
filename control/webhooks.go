package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// webhookAPI has the handlers for the webhooks of accounts.
type webhookAPI struct {
	store *store.Store
	guard webhook.Guard
}

// sendEvents delivers the events of accounts until ctx ends, whenever this instance holds the watch.
func (s *Server) sendEvents(ctx context.Context) error {
	return webhook.NewSender(webhook.Config{
		Store: s.store.Webhooks(), Client: s.hooks.guard.Client(), Log: s.log,
		Sends: func() bool { return s.docs.Up() && s.watch.Held() },
		Tried: func(delivered bool) {
			if s.metrics.webhookAttempts.Inc(); !delivered {
				s.metrics.webhookFailures.Inc()
			}
		},
	}).Run(ctx)
}

func showWebhook(h webhook.Hook) apitypes.AccountWebhook {
	out := apitypes.AccountWebhook{ID: h.ID, Name: h.Name, Created: h.Created, Waiting: h.Queued - h.Settled, Sent: h.Sent, Dropped: h.Dropped, LastSent: h.SentAt}
	if u, err := url.Parse(h.URL); err == nil {
		out.Host = u.Host
	}
	if h.Failure != "" {
		out.LastFailure = &apitypes.WebhookFailure{At: h.FailedAt, Reason: h.Failure}
	}
	return out
}

// webhookOwner returns the calling account, or the one that an operator names.
func webhookOwner(ctx context.Context, named string) (string, error) {
	scope := cmp.Or(callerOf(ctx).scope, named)
	if scope == "" {
		return "", problem(http.StatusBadRequest, "scope is missing: an operator names the account")
	}
	return scope, nil
}

type webhookRequest struct {
	Scope string `query:"scope" maxLength:"200" doc:"account that the webhook is for, for operators"`
	Body  struct {
		URL  string `json:"url" maxLength:"2000" doc:"https:// or http://, on the public internet; only its host is shown again"`
		Name string `json:"name,omitempty" maxLength:"200" doc:"a name for people"`
	}
}

type madeWebhook struct{ Body apitypes.NewWebhook }

func (s webhookAPI) addWebhook(ctx context.Context, in *webhookRequest) (*madeWebhook, error) {
	withoutDetails(ctx)
	scope, err := webhookOwner(ctx, in.Scope)
	if err != nil {
		return nil, err
	}
	if err := checkName("name", in.Body.Name); err != nil {
		return nil, err
	}
	u, err := text.WebURL(in.Body.URL)
	if err != nil {
		return nil, problem(http.StatusBadRequest, "url is "+err.Error())
	}
	if addr, err := netip.ParseAddr(u.Hostname()); err == nil && !s.guard.Permits(addr) { // names are checked at each connection
		return nil, problem(http.StatusBadRequest, webhook.ErrForbidden.Error())
	}
	h := webhook.Hook{ID: access.NewID("wh_"), Scope: scope, Name: in.Body.Name, URL: u.String(), Secret: make([]byte, 32), Created: now()}
	_, _ = rand.Read(h.Secret) // it never fails
	about(ctx, "accounts", scope, "webhooks", h.ID)
	secret := "whsec_" + base64.StdEncoding.EncodeToString(h.Secret)
	out := &madeWebhook{apitypes.NewWebhook{AccountWebhook: showWebhook(h), Secret: secret}}
	if err := promise(ctx, out); err != nil {
		return nil, err
	}
	if err := s.store.Webhooks().Add(ctx, h); errors.Is(err, store.ErrTooMany) {
		return nil, problem(http.StatusConflict, fmt.Sprintf("an account can have %d webhooks", webhook.MaxPerAccount)).as(codeLimit)
	} else if err != nil {
		return nil, err
	}
	return out, nil
}

type webhookFilter struct {
	Scope string `query:"scope" maxLength:"200" doc:"account to ask about, for operators"`
	params.Paging
}

type listedWebhooks struct{ Body apitypes.WebhookList }

func (s webhookAPI) listWebhooks(ctx context.Context, in *webhookFilter) (*listedWebhooks, error) {
	scope, err := webhookOwner(ctx, in.Scope)
	if err != nil {
		return nil, err
	}
	all, err := s.store.Webhooks().Of(ctx, scope)
	all, next := params.Page(in.Paging, all, func(h webhook.Hook) string { return params.ByAge(h.Created, h.ID) })
	out := apitypes.WebhookList{Webhooks: make([]apitypes.AccountWebhook, len(all)), Next: next}
	for i, h := range all {
		out.Webhooks[i] = showWebhook(h)
	}
	return &listedWebhooks{out}, err
}

type webhookPath struct {
	ID string `path:"id" maxLength:"200" doc:"wh_…"`
}

// ownWebhook returns a webhook if it belongs to the calling account, or an operator calls.
func (s webhookAPI) ownWebhook(ctx context.Context, id string) (webhook.Hook, error) {
	h, err := s.store.Webhooks().One(ctx, id)
	if own := callerOf(ctx).scope; err == nil && own != "" && h.Scope != own {
		err = store.ErrNotFound
	}
	return h, err
}

func (s webhookAPI) removeWebhook(ctx context.Context, in *webhookPath) (*struct{}, error) {
	h, err := s.ownWebhook(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	return nil, s.store.Webhooks().Remove(ctx, h.ID)
}

func (s webhookAPI) testWebhook(ctx context.Context, in *webhookPath) (*struct{}, error) {
	h, err := s.ownWebhook(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	event := webhook.NewEvent(apitypes.Event{Type: apitypes.WebhookTest, At: now(), Scope: h.Scope})
	if err := promise[struct{}](ctx, nil); err != nil {
		return nil, err
	}
	return nil, s.store.Webhooks().Send(ctx, h.ID, event)
}
