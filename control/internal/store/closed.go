package store

import (
	"cmp"
	"context"
	"slices"
)

const selectClosed = `SELECT id, scope, expires_ms, issued_ms, since_ms FROM closed`

// closedSince returns all closed tokens, those that expire last first. known are those of the scope revision rev, and are not
// read again: there can be hundreds of thousands, and every kick makes a new revision. q must see one state of the store.
func closedSince(ctx context.Context, q querier, known []Closed, rev uint64) ([]Closed, error) {
	if len(known) == 0 || !slices.IsSortedFunc(known, latestFirst) {
		return listClosed(ctx, q, selectClosed)
	}
	kept, err := withoutPruned(ctx, q, known)
	if err != nil {
		return nil, err
	}
	added, err := listClosed(ctx, q, selectClosed+` WHERE after_rev >= $1`, rev)
	if err != nil {
		return nil, err
	}
	var stored int
	if err := q.QueryRowContext(ctx, `SELECT COUNT(*) FROM closed`).Scan(&stored); err != nil {
		return nil, err
	}
	if all := mergeClosed(kept, added); len(all) == stored {
		return all, nil
	}
	// An older program has closed a token, or a transaction that began before rev has committed since.
	return listClosed(ctx, q, selectClosed)
}

// listClosed sorts the rows itself, because the database takes four times as long to return them in order.
func listClosed(ctx context.Context, q querier, query string, args ...any) ([]Closed, error) {
	all, err := list(ctx, q, scanClosed, query, args...)
	slices.SortFunc(all, latestFirst)
	return all, err
}

func latestFirst(a, b Closed) int {
	if order := b.Expires.Compare(a.Expires); order != 0 {
		return order
	}
	return cmp.Compare(a.ID, b.ID)
}

// withoutPruned returns the tokens that are still stored. Only [Store.Prune] deletes any, by their expiry, so a binary search
// finds where they end. It begins with the last token, since most revisions delete none.
func withoutPruned(ctx context.Context, q querier, known []Closed) ([]Closed, error) {
	low, high := 0, len(known)
	for at := high - 1; low < high; at = (low + high) / 2 {
		var stored int
		if err := q.QueryRowContext(ctx, `SELECT COUNT(*) FROM closed WHERE id = $1`, known[at].ID).Scan(&stored); err != nil {
			return nil, err
		}
		if stored > 0 {
			low = at + 1
		} else {
			high = at
		}
	}
	return known[:low], nil
}

// mergeClosed returns the union of two sorted lists, and changes neither.
func mergeClosed(known, added []Closed) []Closed {
	all := make([]Closed, 0, len(known)+len(added))
	for _, c := range added {
		at, found := slices.BinarySearchFunc(known, c, latestFirst)
		all, known = append(all, known[:at]...), known[at:]
		if !found {
			all = append(all, c)
		}
	}
	return append(all, known...)
}
