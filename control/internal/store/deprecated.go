package store

import (
	"context"
	"time"
)

// EndAbsent is [Store.EndAllAbsent] for one token.
//
// Deprecated: use [Store.EndAllAbsent], which takes one transaction for many viewers.
func (s *Store) EndAbsent(ctx context.Context, now time.Time, id string, live func(id string) bool) (again bool, err error) {
	ids, err := s.EndAllAbsent(ctx, now, []string{id}, live)
	return len(ids) > 0, err
}
