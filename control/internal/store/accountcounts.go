package store

import (
	"context"
	"time"
)

// AccountCounts returns how many streams all accounts have, and how many seats their viewers, by scope.
func (s accountTables) AccountCounts(ctx context.Context, now time.Time) (streams, viewers map[string]int64, err error) {
	count := func(query string, args ...any) (map[string]int64, error) {
		counts := make(map[string]int64)
		_, err := list(ctx, s.read, func(scan func(...any) error) (_ struct{}, err error) {
			var scope string
			var n int64
			err = scan(&scope, &n)
			counts[scope] = n
			return struct{}{}, err
		}, query, args...)
		return counts, explain("count streams and viewers", err)
	}
	if streams, err = count(`SELECT scope, COUNT(*) FROM streams GROUP BY scope`); err != nil {
		return nil, nil, err
	}
	viewers, err = count(`SELECT streams.scope, COUNT(*) FROM streams JOIN seats ON seats.stream = streams.id WHERE seats.expires_ms > $1 GROUP BY streams.scope`, toMs(now))
	return streams, viewers, err
}
