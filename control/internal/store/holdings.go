package store

import (
	"context"
	"time"
)

// Holding is something that an account has in the store, and that can be counted.
type Holding int

// The holdings.
const (
	HeldStreams   Holding = iota
	HeldNameBytes         // of the namespaces of its streams
	HeldStreamKeys
	HeldTokens          // valid ones of viewers, and all closed ones that have not expired
	HeldPublisherTokens // the same with those of publishers
	HeldWaiting         // places in waiting rooms
	HeldReceipts        // that have not expired, except those of frequent calls
	HeldFrequentReceipts
)

// Held counts a holding of an account. The time that it takes grows with the result.
func (s accountTables) Held(ctx context.Context, now time.Time, scope string, what Holding) (n int64, err error) {
	of := func(table string) string {
		return `(SELECT COUNT(*) FROM streams JOIN ` + table + ` ON ` + table + `.stream = streams.id WHERE streams.scope = $1)`
	}
	var query string
	args := []any{scope}
	switch what {
	case HeldStreams:
		return s.CountStreams(ctx, scope)
	case HeldNameBytes:
		query = `COALESCE(CAST(SUM(OCTET_LENGTH(namespace)) AS BIGINT), 0) FROM streams WHERE scope = $1`
	case HeldStreamKeys:
		query = of("stream_keys")
	case HeldTokens, HeldPublisherTokens:
		query = `(SELECT COUNT(*) FROM tokens WHERE scope = $1 AND expires_ms + 0 > $2 AND publisher = $3) +
			(SELECT COUNT(*) FROM closed WHERE scope = $1 AND expires_ms > $2)`
		args = append(args, toMs(now), flag(what == HeldPublisherTokens))
	case HeldWaiting:
		query = of("waiting") + ` + ` + of("dozing")
	case HeldReceipts, HeldFrequentReceipts:
		query = `COUNT(*) FROM receipts WHERE owner = $1 AND frequent = $2 AND expires_ms > $3`
		args = append(args, flag(what == HeldFrequentReceipts), toMs(now))
	}
	err = s.read.QueryRowContext(ctx, `SELECT `+query, args...).Scan(&n)
	return n, explain("count what an account holds", err)
}
