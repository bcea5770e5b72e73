package ledger

import (
	"cmp"
	"slices"
	"strings"
)

// Rows returns the entries of a book, ordered by account, stream, region, start and kind.
func (b Book) Rows() []Row {
	rows := make([]Row, 0, len(b))
	for e, c := range b {
		rows = append(rows, Row{e, c})
	}
	slices.SortFunc(rows, func(a, b Row) int {
		if n := strings.Compare(a.Scope, b.Scope); n != 0 { // it mostly decides, and cmp.Or evaluates everything
			return n
		}
		return cmp.Or(strings.Compare(a.Stream, b.Stream), strings.Compare(a.Region, b.Region), cmp.Compare(a.Start, b.Start), strings.Compare(a.Kind, b.Kind))
	})
	return rows
}

// Sums returns what a book adds to the sums of each [Grain], and to the days of links. Hours from foldedUntil on are
// left out of the days, to which they are added when they have ended.
func (b Book) Sums(foldedUntil int64) (byGrain [DailyAccount + 1][]Row, links []Row) {
	hours, days, accounts, linkDays := make(Book, len(b)), make(Book), make(Book), make(Book)
	for e, c := range b {
		day := Floor(e.Start, Day)
		if e.Node != "" {
			linkDays.add(day, Key{Scope: e.Scope, Node: e.Node, Peer: e.Peer}, c)
			continue
		}
		if hours[e] = c; e.Start < foldedUntil {
			days.add(day, e.Key, c)
			accounts.add(day, Key{Scope: e.Scope, Kind: e.Kind}, c)
		}
	}
	return [...][]Row{Hourly: hours.Rows(), Daily: days.Rows(), DailyAccount: accounts.Rows()}, linkDays.Rows()
}
