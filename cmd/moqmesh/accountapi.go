package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/relay/topology"
)

// shownAccount is an entry of GET /v1/accounts.
type shownAccount struct {
	Scope         string     `json:"scope"`
	Name          string     `json:"name,omitempty"`
	Created       time.Time  `json:"created"`
	Suspended     *time.Time `json:"suspended"`
	MaxStreams    *int64     `json:"max_streams"`
	MaxViewers    *int64     `json:"max_viewers"`
	MaxMonthBytes *int64     `json:"max_month_bytes"`
}

// usedAccount is the answer to GET /v1/accounts/{scope}.
type usedAccount struct {
	shownAccount
	Streams    int64 `json:"streams"`
	Viewers    int64 `json:"viewers"`
	MonthBytes int64 `json:"month_bytes"`
}

// shownStream is an entry of GET /v1/streams.
type shownStream struct {
	ID        string    `json:"id"`
	Scope     string    `json:"scope"`
	Namespace string    `json:"namespace"`
	Seats     *int64    `json:"seats"`
	TurnS     *int64    `json:"turn_s"`
	Public    bool      `json:"public"`
	Protected bool      `json:"protected"`
	Created   time.Time `json:"created"`
}

// change makes a call with a body and decodes its answer into v, unless that is nil.
func (a *controlAPI) change(ctx context.Context, method, path string, sent any, v any) ([]byte, error) {
	doc, err := json.Marshal(sent)
	if err != nil {
		return nil, err
	}
	return a.ask(ctx, method, path, string(doc), v)
}

func (a *controlAPI) send(ctx context.Context, method, path string, sent any) ([]byte, error) {
	return a.change(ctx, method, path, sent, nil)
}

// pages reads a whole list of the API, page by page. next returns the entries of a page and the id of the last.
func pages[T any](ctx context.Context, a *controlAPI, path string, q url.Values, field string, id func(T) string) (all []T, err error) {
	for {
		var page map[string]json.RawMessage
		if _, err := a.ask(ctx, http.MethodGet, path+"?"+q.Encode(), "", &page); err != nil {
			return nil, err
		}
		var some []T
		if err := json.Unmarshal(page[field], &some); err != nil {
			return nil, fmt.Errorf("read the answer of %s: %w", a.base.Host, err)
		}
		if len(some) == 0 {
			return all, nil
		}
		all = append(all, some...)
		q.Set("after", id(some[len(some)-1]))
	}
}

func (a *controlAPI) accounts(ctx context.Context) ([]shownAccount, error) {
	return pages(ctx, a, "/v1/accounts", url.Values{}, "accounts", func(v shownAccount) string { return v.Scope })
}

// streams returns the streams of a scope; "" = all that the key gives access to.
func (a *controlAPI) streams(ctx context.Context, scope string) ([]shownStream, error) {
	q := url.Values{}
	if scope != "" {
		q.Set("scope", scope)
	}
	return pages(ctx, a, "/v1/streams", q, "streams", func(v shownStream) string { return v.ID })
}

// scopeOf returns the scope of an account that is given by that or by its name.
func (a *controlAPI) scopeOf(ctx context.Context, account string) (string, error) {
	if strings.HasPrefix(account, "tn_") {
		return account, nil
	}
	all, err := a.accounts(ctx)
	if err != nil {
		return "", err
	}
	var scopes []string
	for _, v := range all {
		if v.Name == account {
			scopes = append(scopes, v.Scope)
		}
	}
	switch len(scopes) {
	case 0:
		return "", problem{http.StatusNotFound, fmt.Sprintf("no account is called %q", account)}
	case 1:
		return scopes[0], nil
	}
	return "", fmt.Errorf("several accounts are called %q: use the scope of one, such as %s", account, scopes[0])
}

// resolveScope replaces the name of an account in a query by its scope.
func (a *controlAPI) resolveScope(ctx context.Context, q url.Values) error {
	account := q.Get("scope")
	if account == "" || account == "*" {
		return nil
	}
	scope, err := a.scopeOf(ctx, account)
	q.Set("scope", scope)
	return err
}

// print writes v as JSON.
func (c *fleetCall) print(out io.Writer, v any, err error) error {
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(v)
}

func (c *fleetCall) printKeys(ctx context.Context, out io.Writer, api *controlAPI, path string) error {
	var v struct {
		Keys []struct {
			ID, Name string
			Created  time.Time
		}
	}
	doc, err := api.ask(ctx, http.MethodGet, path+"/keys", "", &v)
	if err != nil || c.json {
		return c.dump(out, doc, err)
	}
	w := newTable(out, "KEY\tNAME\tCREATED")
	for _, k := range v.Keys {
		fmt.Fprintf(w, "%s\t%s\t%s\n", k.ID, cmp.Or(topology.Printable(k.Name), "-"), k.Created.Format(time.RFC3339))
	}
	return w.Flush()
}

func printAccounts(out io.Writer, all []shownAccount) error {
	w := newTable(out, "ACCOUNT\tNAME\tSTATE\tMAX STREAMS\tMAX VIEWERS\tMAX PER MONTH\tCREATED")
	for _, a := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", a.Scope, cmp.Or(topology.Printable(a.Name), "-"), a.state(),
			number(a.MaxStreams), number(a.MaxViewers), traffic(a.MaxMonthBytes), a.Created.Format(time.RFC3339))
	}
	return w.Flush()
}

func (a shownAccount) state() string {
	if a.Suspended != nil {
		return "suspended"
	}
	return "active"
}

func (a usedAccount) print(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	for _, line := range [][2]string{
		{"account", a.Scope}, {"name", cmp.Or(topology.Printable(a.Name), "-")}, {"state", a.state()}, {"created", a.Created.Format(time.RFC3339)},
		{"streams", of(strconv.FormatInt(a.Streams, 10), number(a.MaxStreams))}, {"viewers", of(strconv.FormatInt(a.Viewers, 10), number(a.MaxViewers))},
		{"sent this month", of(traffic(&a.MonthBytes), traffic(a.MaxMonthBytes))},
	} {
		fmt.Fprintf(w, "%s\t%s\n", line[0], line[1])
	}
	return w.Flush()
}

// of is what is used of a limit.
func of(used, most string) string {
	if most == "-" {
		return used
	}
	return used + " of " + most
}

func printStreams(out io.Writer, all []shownStream) error {
	w := newTable(out, "STREAM\tACCOUNT\tNAMESPACE\tSEATS\tTURN\tACCESS\tCREATED")
	for _, v := range all {
		turn, access := "-", "with a token"
		if v.TurnS != nil {
			turn = (time.Duration(*v.TurnS) * time.Second).String()
		}
		if v.Public {
			access = "public"
		}
		if v.Protected {
			access += ", protected"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", v.ID, v.Scope, topology.Printable(v.Namespace), number(v.Seats), turn, access, v.Created.Format(time.RFC3339))
	}
	return w.Flush()
}

// number is a limit, "-" if there is none.
func number(n *int64) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(*n, 10)
}

// traffic is a number of bytes in the largest unit of which there are ten.
func traffic(n *int64) string {
	if n == nil {
		return "-"
	}
	v, unit := *n, "B"
	for _, next := range []string{"kB", "MB", "GB", "TB"} {
		if v < 10_000 {
			break
		}
		v, unit = v/1000, next
	}
	return fmt.Sprintf("%d %s", v, unit)
}
