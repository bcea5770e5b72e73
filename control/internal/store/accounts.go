package store

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// MaxAccounts limits the number of accounts, because relays are told about all of them.
const MaxAccounts = 50_000

// Account is a scope with the hash of its first key.
type Account struct {
	Scope      string // "tn_…"
	Name       string // for people; may be empty
	SecretHash string // of the key "ak_…" that it was created with; "" = withdrawn
	Created    time.Time
	Suspended  *time.Time // since when relays refuse its tokens; nil = they do not
	Limits
	OneViewer   bool // only one viewer may watch from each seat of its streams
	SharedSeats bool // several may, although its viewers are limited
	Retention   Retention
	Sending     apitypes.SendLimits
}

// Retention is how much archives keep of an account's recordings; nil = as the archive is set.
type Retention struct {
	Bytes, AgeSeconds *int64
}

// Limits are what an account may use; nil = no limit.
type Limits struct {
	Streams    *int64
	Viewers    *int64 // at once, of all its streams
	MonthBytes *int64 // sent to viewers in a calendar month (UTC)
	OverLimit  string // what happens at a limit: "refuse", "warn" or "cut_off"; "" = "refuse"
	Transcoded *int64 // streams; lowering it switches transcoding off for the newest
}

// StreamsLimit is the limit on the streams of an account in a [LimitError].
const StreamsLimit = "streams"

// LimitError refuses what would exceed the limits of an account.
type LimitError struct {
	What string // the limit, such as "streams"
	Most int64
}

func (e *LimitError) Error() string {
	if e.What == TranscodedLimit && e.Most == 0 {
		return "the account may not transcode: an operator has to raise its max_transcoded_streams"
	}
	return fmt.Sprintf("the account has reached its limit of %d %s", e.Most, e.What)
}

const accountColumns = `scope, name, secret_hash, created_ms, suspended_ms, max_streams, max_viewers, max_month_bytes, over_limit, one_viewer,
	max_recording_bytes, max_recording_age_s, max_transcoded_streams, max_broadcasts, max_publish_bps, shared_seats`

func (a Account) values() []any {
	var suspended sql.Null[int64]
	if a.Suspended != nil {
		suspended = sql.Null[int64]{V: toMs(*a.Suspended), Valid: true}
	}
	return []any{a.Scope, a.Name, a.SecretHash, toMs(a.Created), suspended, nullable(a.Streams), nullable(a.Viewers), nullable(a.MonthBytes),
		sql.Null[string]{V: a.OverLimit, Valid: a.OverLimit != ""}, flag(a.OneViewer), nullable(a.Retention.Bytes), nullable(a.Retention.AgeSeconds), nullable(a.Transcoded),
		nullable(a.Sending.Broadcasts), nullable(a.Sending.BPS), flag(a.SharedSeats)}
}

func scanAccount(scan func(...any) error) (a Account, err error) {
	var created int64
	var suspended, streams, viewers, bytes, transcoded sql.Null[int64]
	var over sql.Null[string]
	var oneViewer, keptBytes, keptAge, broadcasts, bps, shared sql.Null[int64]
	err = scan(&a.Scope, &a.Name, &a.SecretHash, &created, &suspended, &streams, &viewers, &bytes, &over, &oneViewer, &keptBytes, &keptAge, &transcoded, &broadcasts, &bps, &shared)
	a.SharedSeats = shared.V != 0
	a.Sending = apitypes.SendLimits{Broadcasts: pointer(broadcasts), BPS: pointer(bps)}
	a.OneViewer, a.Retention = oneViewer.V != 0, Retention{pointer(keptBytes), pointer(keptAge)}
	a.Created, a.Limits = fromMs(created), Limits{pointer(streams), pointer(viewers), pointer(bytes), over.V, pointer(transcoded)}
	if suspended.Valid {
		at := fromMs(suspended.V)
		a.Suspended = &at
	}
	return a, err
}

// AddAccount adds an account. ErrExists: the scope is taken.
func (s accountTables) AddAccount(ctx context.Context, a Account) error {
	return s.change(ctx, "add account", func(tx *sql.Tx) error {
		if err := room(ctx, tx, MaxAccounts, `SELECT COUNT(*) FROM accounts`); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO accounts (`+accountColumns+`) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16)`, a.values()...)
		if err != nil {
			return err
		}
		return bump(ctx, tx, scopeRevision, a.Created)
	})
}

// Account returns the account of a scope, or ErrNotFound.
func (s accountTables) Account(ctx context.Context, scope string) (Account, error) {
	a, err := account(ctx, s.read, scope)
	return a, explain("read account", err)
}

func account(ctx context.Context, q querier, scope string) (Account, error) {
	return scanAccount(q.QueryRowContext(ctx, `SELECT `+accountColumns+` FROM accounts WHERE scope = $1`, scope).Scan)
}

// Accounts returns up to limit accounts ordered by scope, starting behind after.
func (s accountTables) Accounts(ctx context.Context, after string, limit int) ([]Account, error) {
	all, err := list(ctx, s.read, scanAccount, `SELECT `+accountColumns+` FROM accounts WHERE scope > $1 ORDER BY scope LIMIT $2`, after, limit)
	return all, explain("list accounts", err)
}

// UpdateAccount changes an account with edit and returns the result. Its scope, key and creation stay.
func (s accountTables) UpdateAccount(ctx context.Context, now time.Time, scope string, edit func(*Account)) (a Account, err error) {
	err = s.change(ctx, "change account", func(tx *sql.Tx) error {
		if err := lockAccount(ctx, tx, scope); err != nil {
			return err
		}
		if a, err = account(ctx, tx, scope); err != nil {
			return err
		}
		was := a
		edit(&a)
		v := a.values()
		_, err := tx.ExecContext(ctx, `UPDATE accounts SET name = $1, suspended_ms = $2, max_streams = $3, max_viewers = $4, max_month_bytes = $5, over_limit = $6, one_viewer = $7,
			max_recording_bytes = $8, max_recording_age_s = $9, max_transcoded_streams = $10, max_broadcasts = $11, max_publish_bps = $12, shared_seats = $13 WHERE scope = $14`,
			v[1], v[4], v[5], v[6], v[7], v[8], flag(a.OneViewer), v[10], v[11], v[12], v[13], v[14], v[15], scope)
		if err != nil {
			return err
		}
		limited, err := limitTranscoding(ctx, tx, a)
		if err != nil {
			return err
		}
		if was.Suspended == nil && a.Suspended != nil {
			if err := noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: accountStopped, Scope: scope}); err != nil {
				return err
			}
		}
		if err := noteSeatRules(ctx, tx, now, scope, "", seatRules{was.OneViewer, was.SharedSeats}, seatRules{a.OneViewer, a.SharedSeats}); err != nil {
			return err
		}
		if err := bump(ctx, tx, scopeRevision, now); err != nil || was.OneViewer == a.OneViewer && !limited {
			return err
		}
		return bump(ctx, tx, routesRevision, now)
	})
	return a, err
}

// lockAccount locks an account until the end of the transaction.
func lockAccount(ctx context.Context, tx *sql.Tx, scope string) error {
	return changed(tx.ExecContext(ctx, `UPDATE accounts SET name = name WHERE scope = $1`, scope))
}

// RemoveAccount deletes an account with its streams and seats and closes its tokens. Its limits on recordings stay in force.
func (s accountTables) RemoveAccount(ctx context.Context, now time.Time, scope string) error {
	return s.change(ctx, "remove account", func(tx *sql.Tx) error {
		if err := keepAccount(ctx, tx, now, scope); err != nil {
			return err
		}
		if err := changed(tx.ExecContext(ctx, `DELETE FROM accounts WHERE scope = $1`, scope)); err != nil {
			return err
		}
		if err := closeTokens(ctx, tx, now, `scope = $2`, scope); err != nil {
			return err
		}
		if err := noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: accountRemoved, Scope: scope}); err != nil {
			return err
		}
		return bump(ctx, tx, routesRevision, now)
	})
}

// CountStreams returns how many streams an account has.
func (s accountTables) CountStreams(ctx context.Context, scope string) (n int64, err error) {
	err = s.read.QueryRowContext(ctx, `SELECT COALESCE(MAX(stream_count), 0) FROM accounts WHERE scope = $1`, scope).Scan(&n)
	return n, explain("count streams", err)
}

// Viewers returns how many seats the viewers of an account have.
func (s accountTables) Viewers(ctx context.Context, now time.Time, scope string) (n int64, err error) {
	err = s.read.QueryRowContext(ctx, `SELECT COUNT(*) FROM streams JOIN seats ON seats.stream = streams.id WHERE streams.scope = $1 AND seats.expires_ms > $2`,
		scope, toMs(now)).Scan(&n)
	return n, explain("count viewers", err)
}

// Seated reports whether a viewer has a seat.
func (s accountTables) Seated(ctx context.Context, now time.Time, stream, subject string) (bool, error) {
	n := 0
	err := s.read.QueryRowContext(ctx, `SELECT COUNT(*) FROM seats WHERE stream = $1 AND subject = $2 AND expires_ms + 0 > $3`, stream, subject, toMs(now)).Scan(&n)
	return n > 0, explain("read seat", err)
}

// Sent returns the bytes sent to the viewers of an account in sessions that ended since a time.
func (s accountTables) Sent(ctx context.Context, scope string, since time.Time) (n int64, err error) {
	err = s.read.QueryRowContext(ctx, `SELECT COALESCE(CAST(SUM(sent_bytes) AS BIGINT), 0) FROM usage_records WHERE scope = $1 AND ended_ms >= $2 AND kind = 'viewer'`,
		scope, toMs(since)).Scan(&n)
	return n, explain("add up usage", err)
}
