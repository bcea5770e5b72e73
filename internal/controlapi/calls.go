package controlapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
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

// pages reads a whole list of the API, page by page. next returns the entries of a page and the id of the last.
func pages[T any](ctx context.Context, a *Client, path string, q url.Values, field string, id func(T) string) (all []T, err error) {
	for {
		var page map[string]json.RawMessage
		if _, err := a.Ask(ctx, http.MethodGet, path+"?"+q.Encode(), "", &page); err != nil {
			return nil, err
		}
		var some []T
		if err := json.Unmarshal(page[field], &some); err != nil {
			return nil, fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
		}
		if len(some) == 0 {
			return all, nil
		}
		all = append(all, some...)
		q.Set("after", id(some[len(some)-1]))
	}
}

// Accounts returns all accounts.
func (a *Client) Accounts(ctx context.Context) ([]Account, error) {
	return pages(ctx, a, "/v1/accounts", url.Values{}, "accounts", func(v Account) string { return v.Scope })
}

// Streams returns the streams of a scope; "" = all that the key gives access to.
func (a *Client) Streams(ctx context.Context, scope string) ([]Stream, error) {
	q := url.Values{}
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
		return "", Problem{http.StatusUnauthorized, "only an operator's key can look up the name of an account: give its scope (tn_…)"}
	}
	all, err := a.Accounts(ctx)
	if err != nil {
		return "", err
	}
	scopes := ScopesOf(all, account)
	switch len(scopes) {
	case 0:
		return "", Problem{http.StatusNotFound, fmt.Sprintf("no account is called %q", account)}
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

// Tokens returns one page of the valid tokens that match a query, and the answer as it came.
func (a *Client) Tokens(ctx context.Context, q url.Values) ([]Token, []byte, error) {
	var v struct{ Tokens []Token }
	doc, err := a.Ask(ctx, http.MethodGet, "/v1/tokens?"+q.Encode(), "", &v)
	return v.Tokens, doc, err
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
