package params

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// MaxPage is the most entries that a list returns at once.
const MaxPage = 1000

// Paging has the parameters of every list. A list is ordered by a cursor, which no change of an entry moves. So whoever
// pages through it gets each entry once that exists all the while.
type Paging struct {
	After string `query:"after" maxLength:"400" doc:"next of the previous page"`
	Limit int    `query:"limit" minimum:"1" maximum:"1000" doc:"most entries on a page; default: 1000"`
}

// Size returns how many entries the page may have.
func (p Paging) Size() int { return cmp.Or(p.Limit, MaxPage) }

// Lookahead returns how many entries to read for [Cut]: one more tells whether another page follows.
func (p Paging) Lookahead() int { return p.Size() + 1 }

// Cut returns a page and its next, given the entries that follow p.After.
func Cut[T any](p Paging, following []T, cursor func(T) string) (page []T, next string) {
	if len(following) <= p.Size() {
		return following, ""
	}
	page = following[:p.Size()]
	return page, cursor(page[len(page)-1])
}

// Page is [Cut] for a whole list, in any order. The page is never nil.
func Page[T any](p Paging, all []T, cursor func(T) string) (page []T, next string) {
	following := slices.DeleteFunc(append([]T{}, all...), func(v T) bool { return cursor(v) <= p.After })
	slices.SortFunc(following, func(a, b T) int { return strings.Compare(cursor(a), cursor(b)) })
	return Cut(p, following, cursor)
}

// ByAge returns the cursor of an entry in a list that has the oldest first.
func ByAge(created time.Time, id string) string {
	return fmt.Sprintf("%014d.%s", created.UnixMilli(), id)
}
