package controlapi

import (
	"context"
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Fields are what a call sets, by their names in JSON. Those that are left out stay as they are, and are not sent, since
// older APIs refuse fields that they do not know. nil removes a limit.
type Fields = map[string]any

// call makes a call, with a body unless sent is nil. It returns the answer, decoded and as it came.
func call[T any](ctx context.Context, a *Client, method, path string, sent Fields) (v T, doc []byte, err error) {
	if sent == nil {
		doc, err = a.Ask(ctx, method, path, "", &v)
	} else {
		doc, err = a.Change(ctx, method, path, sent, &v)
	}
	return v, doc, err
}

// do makes a call without a body or an answer.
func (a *Client) do(ctx context.Context, method, path string) error {
	_, err := a.Ask(ctx, method, path, "", nil)
	return err
}

// withScope adds the parameter by which an operator names an account; "" = the account of the key.
func withScope(path, scope string) string {
	if scope == "" {
		return path
	}
	return path + "?scope=" + url.QueryEscape(scope)
}

// Resource is an account or a stream, which Get returns as a T.
type Resource[T any] struct {
	api  *Client
	path string
}

// Get returns it.
func (r Resource[T]) Get(ctx context.Context) (T, []byte, error) {
	return call[T](ctx, r.api, http.MethodGet, r.path, nil)
}

// Change sets some of its fields.
func (r Resource[T]) Change(ctx context.Context, fields Fields) error {
	_, err := r.api.Send(ctx, http.MethodPatch, r.path, fields)
	return err
}

// Delete deletes it, and keeps or deletes its recordings. With "" for those, the API refuses if it has any.
func (r Resource[T]) Delete(ctx context.Context, recordings string) error {
	if recordings == "" {
		return r.api.do(ctx, http.MethodDelete, r.path)
	}
	return r.api.do(ctx, http.MethodDelete, r.path+"?recordings="+url.QueryEscape(recordings))
}

// Keys returns its keys, which have the same fields for both.
func (r Resource[T]) Keys(ctx context.Context) ([]apitypes.StreamKey, []byte, error) {
	v, doc, err := call[struct{ Keys []apitypes.StreamKey }](ctx, r.api, http.MethodGet, r.path+"/keys", nil)
	return v.Keys, doc, err
}

// AddKey creates a key, and returns the answer with its secret.
func (r Resource[T]) AddKey(ctx context.Context, name string) ([]byte, error) {
	return r.api.Send(ctx, http.MethodPost, r.path+"/keys", Fields{"name": name})
}

// DeleteKey withdraws a key.
func (r Resource[T]) DeleteKey(ctx context.Context, id string) error {
	return r.api.do(ctx, http.MethodDelete, r.path+"/keys/"+url.PathEscape(id))
}

// RetireKey withdraws a key of an account, and leaves valid what was issued with it.
func (r Resource[T]) RetireKey(ctx context.Context, id string) error {
	return r.api.do(ctx, http.MethodDelete, r.path+"/keys/"+url.PathEscape(id)+"?keep_issued=true")
}

// AccountResource has the calls about one account.
type AccountResource = Resource[UsedAccount]

// Account returns the calls about the account with a scope.
func (a *Client) Account(scope string) AccountResource {
	return AccountResource{a, "/v1/accounts/" + url.PathEscape(scope)}
}

// NewAccount is an account that was just created, with its key.
type NewAccount struct {
	Account
	Key string `json:"key"`
}

// AddAccount creates an account.
func (a *Client) AddAccount(ctx context.Context, fields Fields) (NewAccount, []byte, error) {
	return call[NewAccount](ctx, a, http.MethodPost, "/v1/accounts", fields)
}

// StreamResource has the calls about one stream.
type StreamResource struct {
	Resource[Stream]
	id string
}

// Stream returns the calls about the stream with an id.
func (a *Client) Stream(id string) StreamResource {
	return StreamResource{Resource[Stream]{a, "/v1/streams/" + url.PathEscape(id)}, id}
}

// AddStream creates a stream of an account; "" = the account of the key.
func (a *Client) AddStream(ctx context.Context, scope string, fields Fields) (Stream, []byte, error) {
	return call[Stream](ctx, a, http.MethodPost, withScope("/v1/streams", scope), fields)
}

// PublisherToken creates a token for publishing it. It adds the stream to fields.
func (r StreamResource) PublisherToken(ctx context.Context, fields Fields) (apitypes.PublisherAnswerBody, []byte, error) {
	fields["stream"] = r.id
	return call[apitypes.PublisherAnswerBody](ctx, r.api, http.MethodPost, "/v1/tokens/publisher", fields)
}

// ViewerToken seats a viewer and returns its token; "" = the viewer has to wait. It adds the stream to fields.
func (r StreamResource) ViewerToken(ctx context.Context, fields Fields) (string, error) {
	fields["stream"] = r.id
	seat, _, err := call[struct{ Token string }](ctx, r.api, http.MethodPost, "/v1/tokens/viewer", fields)
	return seat.Token, err
}

// KickViewers closes the tokens of all its viewers.
func (r StreamResource) KickViewers(ctx context.Context) error {
	return r.api.do(ctx, http.MethodDelete, r.path+"/viewers")
}

// Status says whether it is live.
func (r StreamResource) Status(ctx context.Context) (apitypes.StreamStatus, []byte, error) {
	return call[apitypes.StreamStatus](ctx, r.api, http.MethodGet, r.path+"/status", nil)
}

// Audience returns its viewers over time, by the minute or by the hour.
func (r StreamResource) Audience(ctx context.Context, hours bool) (apitypes.Audience, []byte, error) {
	path := r.path + "/audience"
	if hours {
		path += "?by=hour"
	}
	return call[apitypes.Audience](ctx, r.api, http.MethodGet, path, nil)
}

// Webhooks returns those of an account; "" = the account of the key.
func (a *Client) Webhooks(ctx context.Context, scope string) (apitypes.WebhookList, []byte, error) {
	return call[apitypes.WebhookList](ctx, a, http.MethodGet, withScope("/v1/webhooks", scope), nil)
}

// AddWebhook creates a webhook of such an account.
func (a *Client) AddWebhook(ctx context.Context, scope, address, name string) (apitypes.NewWebhook, []byte, error) {
	return call[apitypes.NewWebhook](ctx, a, http.MethodPost, withScope("/v1/webhooks", scope), Fields{"url": address, "name": name})
}

// TestWebhook queues a test event.
func (a *Client) TestWebhook(ctx context.Context, id string) error {
	return a.do(ctx, http.MethodPost, "/v1/webhooks/"+url.PathEscape(id)+"/test")
}

// DeleteWebhook deletes a webhook.
func (a *Client) DeleteWebhook(ctx context.Context, id string) error {
	return a.do(ctx, http.MethodDelete, "/v1/webhooks/"+url.PathEscape(id))
}
