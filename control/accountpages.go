package control

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// How much the pages of accounts read and show.
const (
	shownDays      = 31
	maxPageRows    = 100_000 // sums of usage
	maxPageStreams = 10_000  // of one account, among which the busiest are found
)

// accountPages has the data of the pages of accounts.
type accountPages struct {
	store    *store.Store
	accounts accountAPI

	list    pageCache[*accountuse.List]
	details pageCache[*accountuse.Detail]
}

// AccountList returns all accounts with what they use.
func (d *accountPages) AccountList(ctx context.Context) (*accountuse.List, error) {
	return d.list.get(ctx, "", func(ctx context.Context, at time.Time) (*accountuse.List, error) {
		var all []*accountuse.Account
		var scopes []string
		accounts, err := d.store.Accounts(ctx, "", store.MaxAccounts)
		if err != nil {
			return nil, err
		}
		streams, viewers, err := d.store.AccountCounts(ctx, at)
		if err != nil {
			return nil, err
		}
		for _, a := range accounts {
			all = append(all, &accountuse.Account{Account: showAccount(a), Streams: streams[a.Scope], Viewers: viewers[a.Scope]})
			scopes = append(scopes, a.Scope)
		}
		sent, err := d.store.Ledger().MonthBytes(ctx, at, scopes...)
		for _, a := range all {
			a.MonthBytes = sent[a.Scope]
		}
		return accountuse.NewList(at, all), err
	})
}

// AccountDetail returns an account with its days and streams; nil = there is no such account.
func (d *accountPages) AccountDetail(ctx context.Context, scope string) (*accountuse.Detail, error) {
	return d.details.get(ctx, scope, func(ctx context.Context, at time.Time) (*accountuse.Detail, error) {
		a, err := d.accounts.oneAccount(ctx, &accountPath{scope})
		if err != nil {
			return nil, unlessMissing(err)
		}
		v := &accountuse.Detail{At: at, Account: accountuse.Account{Account: a.Body.Account, Streams: a.Body.Streams, Viewers: a.Body.Viewers, MonthBytes: a.Body.MonthBytes}}
		tomorrow := at.Truncate(24*time.Hour).AddDate(0, 0, 1)
		days, err := d.store.Ledger().Report(ctx, at, ledger.Query{Scope: scope, From: tomorrow.AddDate(0, 0, -shownDays), To: tomorrow, Period: ledger.Day}, maxPageRows)
		if err != nil {
			return nil, err
		}
		v.Days = accountuse.Days(days.Rows)
		v.Busiest, err = d.busiestOf(ctx, at, ledger.Query{Scope: scope, From: ledger.Month(at), To: tomorrow, Streams: true})
		return v, err
	})
}

// busiestOf returns the busiest streams of the account of a query, with their usage.
func (d *accountPages) busiestOf(ctx context.Context, at time.Time, q ledger.Query) ([]accountuse.Stream, error) {
	streams, err := d.store.Streams(ctx, q.Scope, "", maxPageStreams)
	if err != nil {
		return nil, err
	}
	ids := make([]string, len(streams))
	for i, s := range streams {
		ids[i] = s.ID
	}
	statuses, err := d.store.OnAir().Statuses(ctx, ids...)
	if err != nil {
		return nil, err
	}
	all, byID := make([]accountuse.Stream, len(streams)), make(map[string]*accountuse.Stream)
	for i, s := range streams {
		all[i].Status, byID[s.ID] = statusOf(s, statuses), &all[i]
	}
	usage, err := d.store.Ledger().Report(ctx, at, q, maxPageRows)
	for _, r := range usage.Rows {
		if s := byID[r.Stream]; s != nil {
			s.Add(r)
		}
	}
	return accountuse.Busiest(all, maxShownStreams), err
}

// statusOf returns the status of a stream, also of one that has none saved.
func statusOf(s store.Stream, saved map[string]onair.Status) onair.Status {
	v := saved[s.ID]
	v.Stream, v.Scope, v.Namespace = s.ID, s.Scope, s.Namespace
	return v
}

func unlessMissing(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}
