package web

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/quota"
)

var accountsPage, accountPage = newPage("accounts", "usage.css"), newPage("account", "usage.css", "setup.css")

// shownAccounts is how many accounts a page lists.
const shownAccounts = 100

// usageDesk is implemented by a [Desk] that knows what accounts use. What does not exist is nil.
type usageDesk interface {
	AccountList(ctx context.Context) (*accountuse.List, error)
	AccountDetail(ctx context.Context, scope string) (*accountuse.Detail, error)
}

// heading is the data of the header of a page that needs no fleet.
type heading struct {
	frame
	Name   string
	At     time.Time // of the figures
	Failed bool      // they could not be read
}

func (o *operator) heading(p *page, path string, err error) heading {
	return heading{frame: o.frame(p, path), Name: o.name, At: time.Now(), Failed: err != nil}
}

// accountsView is the data of the list of accounts.
type accountsView struct {
	heading
	List    *accountuse.List
	Search  accountuse.Search
	Rows    []*accountuse.Account
	Found   int
	HasKept bool // there is a page of kept recordings
}

func (v accountsView) Pager() pager {
	q := url.Values{"q": {v.Search.Text}}
	if v.Search.Tight {
		q.Set("near", "on")
	}
	return pager{path: "accounts", query: q, skip: v.Search.Skip, size: shownAccounts, Shown: len(v.Rows), Found: v.Found}
}

// showAccounts serves the list of accounts, or one of them.
func (o *operator) showAccounts(w http.ResponseWriter, r *http.Request) {
	if scope := r.FormValue("scope"); scope != "" {
		o.showAccount(w, r, scope)
		return
	}
	list, err := o.usage.AccountList(r.Context())
	v := accountsView{heading: o.heading(accountsPage, "accounts", err), List: list, HasKept: o.setup != nil}
	v.Search = accountuse.Search{Text: strings.TrimSpace(r.FormValue("q")), Tight: r.FormValue("near") != "", Skip: skipOf(r), Limit: shownAccounts}
	if err == nil {
		v.At = list.At
		v.Rows, v.Found = list.Find(v.Search)
	}
	accountsPage.serve(w, v)
}

// accountView is the data of the page of one account.
type accountView struct {
	heading
	Account *accountuse.Detail
	Kept    *keptView // nil = the desk has no recordings
}

func (o *operator) showAccount(w http.ResponseWriter, r *http.Request, scope string) {
	a, err := o.usage.AccountDetail(r.Context(), scope)
	v := accountView{heading: o.heading(accountPage, "accounts", err)}
	if err == nil && a == nil {
		http.Error(w, "There is no such account.", http.StatusNotFound)
		return
	}
	if err == nil {
		v.At, v.Account = a.At, a
	}
	if err == nil && o.setup != nil {
		v.Kept, err = o.findKept(r, scope)
		v.Failed = err != nil
	}
	accountPage.serve(w, v)
}

// AtLimit says what happens when the account reaches a limit on viewers or traffic.
func (v accountView) AtLimit() string {
	switch quota.Action(v.Account.OverLimit) {
	case quota.Warn:
		return "it is only warned"
	case quota.CutOff:
		return "new viewers are refused, and at the limit on traffic its viewers are cut off"
	}
	return "new viewers are refused"
}

// gauge is what an account uses of one limit.
type gauge struct {
	Label, Used, Limit string  // Limit "" = none
	Share              float64 // of the limit, up to 1
	State, Remark      string  // "" while it is far from the limit
}

// gauges returns those of streams, viewers and traffic.
func gauges(a accountuse.Account) []gauge {
	one := func(label string, used int64, limit *int64, write func(int64) string) gauge {
		g := gauge{Label: label, Used: write(used)}
		if limit != nil {
			g.Limit, g.Share = write(*limit), 1
			if used < *limit {
				g.Share = float64(used) / float64(*limit)
			}
		}
		switch accountuse.LevelOf(used, limit) {
		case quota.Near:
			g.State, g.Remark = "degraded", "near the limit"
		case quota.Reached:
			g.State, g.Remark = "down", "at the limit"
		}
		return g
	}
	return []gauge{
		one("Streams", a.Streams, a.MaxStreams, number), one("Viewers", a.Viewers, a.MaxViewers, number), one("Traffic this month", a.MonthBytes, a.MaxMonthBytes, size),
	}
}
