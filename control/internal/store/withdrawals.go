package store

import (
	"context"
	"database/sql"
	"slices"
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
	accountStopped   = "account" // it is suspended
	accountRemoved   = "account-deleted"
	hlsNarrowed      = "hls"          // the id is the new hls_access
	oneViewerOn      = "one-viewer"   // of a stream, or without one of the account
	sharingOff       = "shared-seats" // likewise
	memberRemoved    = "member"
	webhookRemoved   = "webhook"
	keysRevoked      = "signing-keys"
	forgotten        = apitypes.ForgottenWithdrawals
)

const (
	// MaxWithdrawals is how many the store keeps, apart from one of the kind forgotten for each account.
	MaxWithdrawals = 20_000
	// recentWithdrawals is the age up to which they matter most: few restore a backup that is older.
	recentWithdrawals = 35 * 24 * time.Hour
)

// noteWithdrawal saves one that is made now. It makes a new revision, so a transaction calls it last.
func noteWithdrawal(ctx context.Context, tx *sql.Tx, now time.Time, what apitypes.Withdrawn) error {
	w := apitypes.Withdrawal{Withdrawn: what, At: toMs(now)}
	if err := closeLostNow(ctx, tx, now, w); err != nil {
		return err
	}
	return saveWithdrawal(ctx, tx, now, w)
}

// seatRules are the settings of a stream or an account that say whether viewers may share a seat.
type seatRules struct{ oneViewer, shared bool }

// noteSeatRules notes those that have become stricter. stream is "" for an account's.
func noteSeatRules(ctx context.Context, tx *sql.Tx, now time.Time, scope, stream string, was, is seatRules) (err error) {
	if is.oneViewer && !was.oneViewer {
		err = noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: oneViewerOn, Scope: scope, Stream: stream})
	}
	if err == nil && was.shared && !is.shared {
		err = noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: sharingOff, Scope: scope, Stream: stream})
	}
	return err
}

// stricterHLS reports whether one hls_access gives fewer viewers HLS than another.
func stricterHLS(a, b string) bool {
	return slices.Index(apitypes.HLSAccesses, a) > slices.Index(apitypes.HLSAccesses, b)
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

// ForgetWithdrawals drops those of expired tokens, and those beyond a limit: first those that are not recent, and then the oldest of
// the accounts that have most. One of the kind forgotten takes their place. It returns how many were beyond the limit.
func (s *Store) ForgetWithdrawals(ctx context.Context, now time.Time, limit int) (dropped int64, err error) {
	err = s.change(ctx, "forget withdrawals", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `DELETE FROM withdrawals WHERE until_ms BETWEEN 1 AND $1`, toMs(now))
		return err
	})
	if err != nil {
		return 0, err
	}
	cuts, err := list(ctx, s.read, func(scan func(...any) error) (w apitypes.Withdrawal, err error) {
		w.Kind, err = forgotten, scan(&w.Scope, &w.At)
		return w, err
	}, `WITH by_account AS (SELECT scope, at_ms, ROW_NUMBER() OVER (PARTITION BY scope ORDER BY at_ms DESC) AS nth FROM withdrawals WHERE kind <> $1),
			ranked AS (SELECT scope, at_ms, ROW_NUMBER() OVER (ORDER BY at_ms < $2, nth, at_ms DESC) AS place FROM by_account)
		SELECT scope, MAX(at_ms) FROM ranked WHERE place > $3 GROUP BY scope`, forgotten, toMs(now.Add(-recentWithdrawals)), limit)
	if err != nil || len(cuts) == 0 {
		return 0, explain("read withdrawals", err)
	}
	err = s.change(ctx, "forget withdrawals", func(tx *sql.Tx) error {
		dropped = 0
		for _, w := range cuts {
			if err := saveWithdrawal(ctx, tx, now, w); err != nil {
				return err
			}
			n, err := affected(tx.ExecContext(ctx, `DELETE FROM withdrawals WHERE kind <> $1 AND scope = $2 AND at_ms <= $3`, forgotten, w.Scope, w.At))
			if err != nil {
				return err
			}
			dropped += n
		}
		return nil
	})
	return dropped, err
}
