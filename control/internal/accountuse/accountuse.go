// Package accountuse has what accounts use of their limits, ordered and searchable for the operators' pages.
package accountuse

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Account is an account with what its limits count.
type Account struct {
	apitypes.Account
	Streams, Viewers, MonthBytes int64
}

// LevelOf compares what is used with a limit; nil = none.
func LevelOf(used int64, limit *int64) quota.Level {
	if limit == nil {
		return quota.Below
	}
	return quota.LevelOf(used, *limit)
}

// Level is that of the limit which the account is nearest to.
func (a *Account) Level() quota.Level {
	return max(LevelOf(a.Streams, a.MaxStreams), LevelOf(a.Viewers, a.MaxViewers), LevelOf(a.MonthBytes, a.MaxMonthBytes))
}

// List has all accounts: first those at a limit, then those near one, each by their traffic.
type List struct {
	At            time.Time // when they were counted
	Near, Reached int       // how many have that level
	accounts      []*Account
	texts         []string // what is searched, in the same order
}

// NewList keeps and orders accounts.
func NewList(at time.Time, accounts []*Account) *List {
	slices.SortFunc(accounts, func(a, b *Account) int {
		return cmp.Or(cmp.Compare(b.Level(), a.Level()), cmp.Compare(b.MonthBytes, a.MonthBytes), strings.Compare(a.Name, b.Name), strings.Compare(a.Scope, b.Scope))
	})
	l := &List{At: at, accounts: accounts, texts: make([]string, len(accounts))}
	for i, a := range accounts {
		l.texts[i] = strings.ToLower(a.Scope + "\n" + a.Name)
		if level := a.Level(); level == quota.Near {
			l.Near++
		} else if level == quota.Reached {
			l.Reached++
		}
	}
	return l
}

// Len is the number of accounts.
func (l *List) Len() int { return len(l.accounts) }

// Search selects accounts.
type Search struct {
	Text        string // a part of the name or the scope, in any case
	Tight       bool   // only those near a limit or at one
	Skip, Limit int
}

// Find returns a page of the accounts that match, and how many do in all.
func (l *List) Find(s Search) (page []*Account, found int) {
	texts, text := l.texts, strings.ToLower(s.Text)
	if s.Tight {
		texts = texts[:l.Reached+l.Near]
	}
	for i, t := range texts {
		if strings.Contains(t, text) {
			if found++; found > s.Skip && len(page) < s.Limit {
				page = append(page, l.accounts[i])
			}
		}
	}
	return page, found
}

// Usage is that of viewers and publishers.
type Usage struct {
	Sent, Received int64 // bytes to viewers, and from publishers
	WatchedMs      int64
}

// Add adds a row of the ledger.
func (u *Usage) Add(r ledger.Row) {
	switch r.Kind {
	case "viewer":
		u.Sent, u.WatchedMs = u.Sent+r.Sent, u.WatchedMs+r.Millis
	case "publisher":
		u.Received += r.Received
	}
}

// Day is the usage of an account on a day (UTC).
type Day struct {
	Start time.Time
	Usage
}

// Days adds up rows by their day, and returns the newest first.
func Days(rows []ledger.Row) (days []Day) {
	for _, r := range slices.SortedFunc(slices.Values(rows), func(a, b ledger.Row) int { return cmp.Compare(b.Start, a.Start) }) {
		if start := time.UnixMilli(r.Start).UTC(); len(days) == 0 || !days[len(days)-1].Start.Equal(start) {
			days = append(days, Day{Start: start})
		}
		days[len(days)-1].Add(r)
	}
	return days
}

// Stream is a stream with its usage in this month.
type Stream struct {
	onair.Status
	Usage
}

// Busiest returns up to limit streams: the live ones first, then by viewers and traffic.
func Busiest(all []Stream, limit int) []Stream {
	rank := map[bool]int{false: 1}
	slices.SortFunc(all, func(a, b Stream) int {
		return cmp.Or(rank[a.Live]-rank[b.Live], cmp.Compare(b.Viewers, a.Viewers), cmp.Compare(b.Sent, a.Sent),
			strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Stream, b.Stream))
	})
	return slices.Clone(all[:min(len(all), limit)])
}

// Detail is one account with its days and its busiest streams.
type Detail struct {
	Account
	At      time.Time
	Days    []Day
	Busiest []Stream
}
