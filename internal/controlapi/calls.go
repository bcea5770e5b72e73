package controlapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Change makes a call with a body and decodes its answer into v, unless that is nil.
func (a *Client) Change(ctx context.Context, method, path string, sent any, v any) ([]byte, error) {
	doc, err := json.Marshal(sent)
	if err != nil {
		return nil, err
	}
	return a.Ask(ctx, method, path, string(doc), v)
}

// Send is Change without decoding.
func (a *Client) Send(ctx context.Context, method, path string, sent any) ([]byte, error) {
	return a.Change(ctx, method, path, sent, nil)
}

// Accounts returns all accounts.
func (a *Client) Accounts(ctx context.Context) ([]Account, error) {
	return pages(ctx, a, "/v1/accounts", url.Values{}, "accounts", func(v Account) string { return v.Scope })
}

// Streams returns the streams of a scope; "" = all that the key gives access to.
func (a *Client) Streams(ctx context.Context, scope string) ([]Stream, error) {
	return a.streams(ctx, scope, url.Values{})
}

// StreamsNamed is Streams for those with a namespace.
func (a *Client) StreamsNamed(ctx context.Context, scope, namespace string) ([]Stream, error) {
	all, err := a.streams(ctx, scope, url.Values{"namespace": {namespace}})
	other := func(v Stream) bool { return v.Namespace != namespace } // releases up to 0.4.0 ignore the filter
	return slices.DeleteFunc(all, other), err
}

func (a *Client) streams(ctx context.Context, scope string, q url.Values) ([]Stream, error) {
	if scope != "" {
		q.Set("scope", scope)
	}
	return pages(ctx, a, "/v1/streams", q, "streams", func(v Stream) string { return v.ID })
}

// ScopeOf returns the scope of an account that is given by that or by its name.
func (a *Client) ScopeOf(ctx context.Context, account string) (string, error) {
	if strings.HasPrefix(account, "tn_") {
		return account, nil
	}
	if strings.HasPrefix(a.Key, "ak_") {
		return "", Problem{Status: http.StatusUnauthorized, Detail: "only an operator's key can look up the name of an account: give its scope (tn_…)"}
	}
	all, err := a.Accounts(ctx)
	if err != nil {
		return "", err
	}
	scopes := ScopesOf(all, account)
	switch len(scopes) {
	case 0:
		return "", Problem{Status: http.StatusNotFound, Detail: fmt.Sprintf("no account is called %q", account)}
	case 1:
		return scopes[0], nil
	}
	return "", fmt.Errorf("several accounts are called %q: use the scope of one: %s", account, strings.Join(scopes, ", "))
}

// ResolveScope replaces the name of an account in a query by its scope.
func (a *Client) ResolveScope(ctx context.Context, q url.Values) error {
	account := q.Get("scope")
	if account == "" || account == "*" {
		return nil
	}
	scope, err := a.ScopeOf(ctx, account)
	q.Set("scope", scope)
	return err
}

// Fleet returns the relays, links and alerts, and the answer as it came.
func (a *Client) Fleet(ctx context.Context) (v fleet.Overview, doc []byte, err error) {
	doc, err = a.Ask(ctx, http.MethodGet, "/v1/fleet", "", &v)
	return v, doc, err
}

// Tree returns the planned tree of the stream with an id, and the answer as it came.
func (a *Client) Tree(ctx context.Context, stream string) (v apitypes.StreamTree, doc []byte, err error) {
	doc, err = a.Ask(ctx, http.MethodGet, "/v1/fleet/tree?"+url.Values{"stream": {stream}}.Encode(), "", &v)
	return v, doc, err
}

// Copies returns how viewers are spread over relays, with the first page of streams.
func (a *Client) Copies(ctx context.Context) (v apitypes.Copies, err error) {
	_, err = a.Ask(ctx, http.MethodGet, "/v1/fleet/copies", "", &v)
	return v, err
}

// Tokens returns one page of the valid tokens that match a query, its next, and the answer as it came.
func (a *Client) Tokens(ctx context.Context, q url.Values) (some []Token, next string, doc []byte, err error) {
	return page(ctx, a, "/v1/tokens", q, "tokens", func(v Token) string { return v.ID })
}

// ScopesOf returns the scopes of the accounts with a name.
func ScopesOf(all []Account, name string) (scopes []string) {
	for _, v := range all {
		if v.Name == name {
			scopes = append(scopes, v.Scope)
		}
	}
	return scopes
}
