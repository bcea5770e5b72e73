package store

import (
	"context"
	"database/sql"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// A restore undoes all that happened since its backup, and must not give access back by that. So each change that takes access away
// is noted here, and archives keep a copy of the notes. reapply.go has what a restored store does with them.

// The kinds of withdrawals.
const (
	tokenKicked      = "token"
	viewersKicked    = "viewers"
	streamKeyRemoved = "stream-key"
	keyRemoved       = "account-key"
	keyRetired       = "account-key-alone" // what it has issued stays
	madePrivate      = "public"
	rewindOff        = "rewind"
	recordingClosed  = "recording"
	recordingsClosed = "recordings"
	streamRemoved    = "stream"
	accountStopped   = "account" // it is suspended or deleted
	memberRemoved    = "member"
	webhookRemoved   = "webhook"
	keysRevoked      = "signing-keys"
)

// noteWithdrawal saves one that is made now. It makes a new revision, so a transaction calls it last.
func noteWithdrawal(ctx context.Context, tx *sql.Tx, now time.Time, what apitypes.Withdrawn) error {
	return saveWithdrawal(ctx, tx, now, apitypes.Withdrawal{Withdrawn: what, At: toMs(now)})
}

func saveWithdrawal(ctx context.Context, tx *sql.Tx, now time.Time, w apitypes.Withdrawal) error {
	if err := bump(ctx, tx, scopeRevision, now); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO withdrawals (kind, scope, stream, id, at_ms, until_ms, rev)
		VALUES ($1, $2, $3, $4, $5, $6, (SELECT value FROM revisions WHERE name = 'scope'))
		ON CONFLICT (kind, scope, stream, id) DO UPDATE SET rev = excluded.rev, until_ms = excluded.until_ms,
			at_ms = CASE WHEN excluded.at_ms > withdrawals.at_ms THEN excluded.at_ms ELSE withdrawals.at_ms END`,
		w.Kind, w.Scope, w.Stream, w.ID, w.At, w.Until)
	return err
}

// hasWithdrawalsFor reports whether an archive lacks some. r may be nil.
func hasWithdrawalsFor(ctx context.Context, q querier, r *apitypes.WithdrawalReport) (lacks bool, err error) {
	if r != nil {
		err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM withdrawals WHERE rev > $1)`, int64(r.After)).Scan(&lacks)
	}
	return lacks, err
}

// ExchangeWithdrawals applies those of an archive that the store lacks, and returns those that the archive lacks. Call it for a
// report that [Inventory.Report] has accepted. newKey makes a signing key.
func (s *Store) ExchangeWithdrawals(
	ctx context.Context, now time.Time, r apitypes.WithdrawalReport, newKey func(time.Time) (SigningKey, error),
) (news apitypes.WithdrawalNews, reapplied []apitypes.Withdrawal, err error) {
	news.After = r.After
	news.Store, err = s.Identity(ctx)
	if err != nil {
		return news, nil, err
	}
	if r.Store == news.Store {
		if reapplied, err = s.reapplyMissing(ctx, now, r, newKey); err != nil {
			return news, nil, err
		}
	}
	news.Added, err = list(ctx, s.read, func(scan func(...any) error) (w apitypes.Withdrawal, err error) {
		err = scan(&w.Kind, &w.Scope, &w.Stream, &w.ID, &w.At, &w.Until, &news.After)
		return w, err
	}, `SELECT kind, scope, stream, id, at_ms, until_ms, rev FROM withdrawals WHERE rev > $1 ORDER BY rev LIMIT $2`, int64(r.After), apitypes.MaxReported)
	if err != nil {
		return news, nil, explain("read withdrawals", err)
	}
	// A copy that is made from a restored store says nothing about the time before the restore.
	_, waiting, err := unconfirmedSince(ctx, s.read)
	if !waiting && len(news.Added) < apitypes.MaxReported {
		news.Synced = toMs(now)
	}
	return news, reapplied, explain("read withdrawals", err)
}

// forgetWithdrawals drops those of expired tokens, and the oldest beyond the limit: tokens first, since their holders make many.
func forgetWithdrawals(ctx context.Context, tx *sql.Tx, now time.Time) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM withdrawals WHERE until_ms BETWEEN 1 AND $1 OR rev NOT IN
		(SELECT rev FROM withdrawals ORDER BY until_ms <> 0, at_ms DESC LIMIT $2)`, toMs(now), apitypes.MaxWithdrawals)
	return err
}
