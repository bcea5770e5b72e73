package store

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// reapplyMissing applies the withdrawals of a report that the store lacks, and returns them. Once an archive has given back all up
// to a time after the backup, the store is confirmed.
func (s *Store) reapplyMissing(
	ctx context.Context, now time.Time, r apitypes.WithdrawalReport, newKey func(time.Time) (SigningKey, error),
) (missing []apitypes.Withdrawal, err error) {
	if missing, err = missingWithdrawals(ctx, s.read, now, r.Kept); err != nil {
		return nil, explain("read withdrawals", err)
	}
	for _, w := range missing {
		if err := s.reapply(ctx, now, w, newKey); err != nil && !errors.Is(err, ErrNotFound) { // it is about something that the backup lacks
			return nil, err
		}
		err := s.change(ctx, "save withdrawal", func(tx *sql.Tx) error { return cmp.Or(closeLost(ctx, tx, w), saveWithdrawal(ctx, tx, now, w)) })
		if err != nil {
			return nil, err
		}
	}
	backup, waiting, err := unconfirmedSince(ctx, s.read)
	if !waiting || r.Synced <= backup {
		return missing, explain("read withdrawals", err)
	}
	return missing, s.confirmByArchive(ctx, now, backup)
}

// missingWithdrawals returns those among some that the store has never had.
func missingWithdrawals(ctx context.Context, q querier, now time.Time, kept []apitypes.Withdrawal) (missing []apitypes.Withdrawal, err error) {
	for _, w := range kept {
		var known int64
		err := q.QueryRowContext(ctx, `SELECT COALESCE(MAX(at_ms), 0) FROM withdrawals
			WHERE kind = $1 AND scope = $2 AND stream = $3 AND id = $4 OR kind = $5 AND scope = $2 AND stream = '' AND id = ''`,
			w.Kind, w.Scope, w.Stream, w.ID, forgotten).Scan(&known)
		if err != nil {
			return nil, err
		}
		if w.At > known && (w.Until == 0 || w.Until > toMs(now)) {
			missing = append(missing, w)
		}
	}
	return missing, nil
}

// reapply takes away again what a withdrawal has. It deletes no account and no stream, which an archive has no right to order: it
// closes them instead.
func (s *Store) reapply(ctx context.Context, now time.Time, w apitypes.Withdrawal, newKey func(time.Time) (SigningKey, error)) (err error) {
	then := fromMs(w.At) // so that the lost tokens that were issued later stay valid
	switch w.Kind {
	case tokenKicked:
		return s.Kick(ctx, now, w.Scope, w.ID)
	case viewersKicked:
		return s.KickViewers(ctx, then, w.Scope, w.Stream)
	case streamKeyRemoved:
		return s.RemoveStreamKey(ctx, then, w.Scope, w.Stream, w.ID)
	case keyRetired:
		return s.RemoveAccountKey(ctx, now, w.Scope, w.ID, true)
	case keyRemoved:
		return s.RemoveAccountKey(ctx, then, w.Scope, w.ID, false)
	case madePrivate:
		return s.reapplyPrivate(ctx, now, w)
	case rewindOff:
		_, err = s.UpdateStream(ctx, w.Scope, w.Stream, func(v *Stream) { v.Rewind = false })
	case hlsNarrowed:
		_, err = s.UpdateStream(ctx, w.Scope, w.Stream, func(v *Stream) {
			if stricterHLS(w.ID, v.HLSAccess) {
				v.HLSAccess = w.ID
			}
		})
	case oneViewerOn, sharingOff:
		return s.reapplySeatRule(ctx, now, w)
	case recordingClosed:
		return s.change(ctx, "close recording", func(tx *sql.Tx) error { return choose(ctx, tx, now, w.Stream, []string{w.ID}, false, false) })
	case recordingsClosed:
		return s.Inventory().SetAllPublic(ctx, fromMs(w.At), w.Stream, false)
	case streamRemoved:
		return cmp.Or(s.reapplyPrivate(ctx, now, w), s.shutStream(ctx, now, w.Stream))
	case accountStopped:
		return s.suspend(ctx, now, w.Scope)
	case accountRemoved:
		return s.shutAccount(ctx, now, w.Scope)
	case forgotten: // if some of them came after the backup, any of the account's keys and tokens may have been withdrawn
		backup, err := backupTime(ctx, s.read)
		if backup.IsZero() || w.At <= toMs(backup) {
			return err
		}
		return s.shutAccount(ctx, now, w.Scope)
	case memberRemoved:
		return s.Members().Remove(ctx, now, w.ID)
	case webhookRemoved:
		return s.Webhooks().Remove(ctx, w.ID)
	case keysRevoked:
		k, err := newKey(now)
		if err != nil {
			return err
		}
		return s.ReplaceSigningKeys(ctx, k)
	}
	return err
}

func (s *Store) suspend(ctx context.Context, now time.Time, scope string) error {
	_, err := s.UpdateAccount(ctx, now, scope, func(a *Account) { a.Suspended = cmp.Or(a.Suspended, &now) })
	return err
}

// shutAccount suspends an account, and deletes its keys, with which it could still call the API.
func (s *Store) shutAccount(ctx context.Context, now time.Time, scope string) error {
	return cmp.Or(s.suspend(ctx, now, scope), s.change(ctx, "remove account keys", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `UPDATE accounts SET secret_hash = '' WHERE scope = $1`, scope)
		if err == nil {
			_, err = tx.ExecContext(ctx, `DELETE FROM account_keys WHERE scope = $1`, scope)
		}
		return err
	}))
}

func (s *Store) reapplySeatRule(ctx context.Context, now time.Time, w apitypes.Withdrawal) (err error) {
	apply := func(oneViewer, shared *bool) {
		if w.Kind == oneViewerOn {
			*oneViewer = true
		} else {
			*shared = false
		}
	}
	if w.Stream == "" {
		_, err = s.UpdateAccount(ctx, now, w.Scope, func(a *Account) { apply(&a.OneViewer, &a.SharedSeats) })
	} else {
		_, err = s.UpdateStream(ctx, w.Scope, w.Stream, func(v *Stream) { apply(&v.OneViewer, &v.SharedSeats) })
	}
	return err
}

// reapplyPrivate makes a stream private again, as from the backup if that is known, and otherwise from the withdrawal.
func (s *Store) reapplyPrivate(ctx context.Context, now time.Time, w apitypes.Withdrawal) error {
	return s.change(ctx, "make stream private", func(tx *sql.Tx) error {
		v, err := lockedStream(ctx, tx, w.Stream)
		if err != nil || !v.Public && !v.Unconfirmed {
			return err
		}
		_, err = tx.ExecContext(ctx, `UPDATE streams SET private_ms = CASE WHEN public = 0 THEN private_ms ELSE $1 END, public = 0, unconfirmed = 0,
			public_ms = NULL WHERE id = $2`, w.At, v.ID)
		if err != nil {
			return err
		}
		return cmp.Or(endAnonymousViewers(ctx, tx, now, v.ID), closeFollowers(ctx, tx, now, v.ID), reviseStreams(ctx, tx, now))
	})
}

// shutStream withdraws all keys and tokens of a stream.
func (s *Store) shutStream(ctx context.Context, now time.Time, stream string) error {
	return s.change(ctx, "shut stream", func(tx *sql.Tx) error {
		for _, table := range []string{"stream_keys", "seats"} {
			if _, err := tx.ExecContext(ctx, `DELETE FROM `+table+` WHERE stream = $1`, stream); err != nil {
				return err
			}
		}
		return closeTokens(ctx, tx, now, `stream = $2`, stream)
	})
}
