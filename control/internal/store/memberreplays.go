package store

import (
	"context"
	"database/sql"
	"slices"
	"time"
)

// Rewinders are viewers of a stream who may rewind it, and watch at a member.
type Rewinders struct {
	Stream    string
	Anonymous bool // they reach only public recordings
}

// MemberReplay is a stream whose replays members may carry.
type MemberReplay struct {
	Rewinders
	Scope, Namespace string
}

// memberReplays returns them by stream, with anonymous viewers first.
func memberReplays(ctx context.Context, q querier) ([]MemberReplay, error) {
	return list(ctx, q, func(scan func(...any) error) (r MemberReplay, err error) {
		err = scan(&r.Stream, &r.Anonymous, &r.Scope, &r.Namespace)
		return r, err
	}, `SELECT stream, anonymous <> 0, scope, namespace FROM member_replays JOIN streams ON streams.id = stream ORDER BY stream, anonymous DESC`)
}

// ValidTokens returns the tokens among some ids that have neither expired nor been closed.
func (s *Store) ValidTokens(ctx context.Context, now time.Time, ids []string) (all []Token, err error) {
	const batch = 1000
	for some := range slices.Chunk(ids, batch) {
		among, arg := s.among("id", some)
		found, err := list(ctx, s.read, scanToken, `SELECT `+tokenColumns+` FROM tokens WHERE `+among+` AND expires_ms + 0 > $2`, arg, toMs(now))
		if err != nil {
			return nil, explain("read tokens", err)
		}
		all = append(all, found...)
	}
	return all, nil
}

// AllowMemberReplays lets members carry the replays for some viewers until a time, and ends the permissions that have expired.
func (s *Store) AllowMemberReplays(ctx context.Context, now, until time.Time, all []Rewinders) error {
	return s.change(ctx, "allow replays at members", func(tx *sql.Tx) error {
		changes, err := affected(tx.ExecContext(ctx, `DELETE FROM member_replays WHERE until_ms <= $1`, toMs(now)))
		if err != nil {
			return err
		}
		for _, r := range all {
			args := []any{r.Stream, flag(r.Anonymous), toMs(until)}
			added, err := affected(tx.ExecContext(ctx, `INSERT INTO member_replays (stream, anonymous, until_ms)
				SELECT id, CAST($2 AS BIGINT), CAST($3 AS BIGINT) FROM streams WHERE id = $1 AND (public <> 0 OR CAST($2 AS BIGINT) = 0)
				ON CONFLICT (stream, anonymous) DO NOTHING`, args...))
			if err == nil && added == 0 {
				_, err = tx.ExecContext(ctx, `UPDATE member_replays SET until_ms = $3 WHERE stream = $1 AND anonymous = $2`, args...)
			}
			if err != nil {
				return err
			}
			changes += added
		}
		if changes == 0 {
			return nil
		}
		return bump(ctx, tx, scopeRevision, now)
	})
}

// endAnonymousReplays takes back what members may carry for the anonymous viewers of a stream.
func endAnonymousReplays(ctx context.Context, tx *sql.Tx, now time.Time, stream string) error {
	n, err := affected(tx.ExecContext(ctx, `DELETE FROM member_replays WHERE stream = $1 AND anonymous <> 0`, stream))
	if err != nil || n == 0 {
		return err
	}
	return bump(ctx, tx, scopeRevision, now)
}
