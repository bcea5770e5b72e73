package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// MaxStreams limits the streams of an account.
const MaxStreams = 10_000

// Stream is a broadcast of an account, and how many may watch it.
type Stream struct {
	ID        string // "st_…"
	Scope     string
	Namespace string         // path below the scope, such as "demo/cam"
	Seats     *int64         // nil = no limit
	Turn      *time.Duration // how long a viewer may stay; nil = no limit
	Public    bool           // viewers need no key
	Created   time.Time
	Protected bool // relays pull it over two routes
	OneViewer bool // only one viewer may watch from each seat
	Record    bool // archives record it
	Rewind    bool // the tokens of its viewers cover its recordings
	// Opens is when relays can tell it from the streams that have or had its names; zero = there are none. The store sets it.
	Opens     time.Time
	Transcode bool   // transcoders make renditions of it
	Region    string // whose origin its publishers use; "" = home
	HLSAccess string // one of [apitypes.HLSAccesses]
	// Restricted: its anonymous viewers reach only the recordings of a [Restriction]. The store sets it.
	Restricted bool
	// PublicSince is when it was last made public; zero = it is private, or was created public. The store sets it.
	PublicSince time.Time
	// Unconfirmed: it was public in the backup that the store was restored from, and is private until somebody confirms that.
	Unconfirmed bool
	SharedSeats bool // several viewers may watch from a seat although seats are limited
}

func (v Stream) oneViewer() bool { return rights.OneViewer(v.OneViewer, v.Seats != nil, v.SharedSeats) }

// LimitsSeats reports whether HLS would bypass a limit on the stream's viewers: any number of players can share a token there.
// oneViewer is the setting of its account.
func (v Stream) LimitsSeats(oneViewer bool) bool {
	return v.Seats != nil || !v.Public && (v.OneViewer || oneViewer)
}

// RefusesHLS reports whether HLS servers turn the stream's viewers away. oneViewer is the setting of its account.
func (v Stream) RefusesHLS(oneViewer bool) bool {
	return v.HLSAccess == apitypes.HLSNever || v.HLSAccess != apitypes.HLSAlways && v.LimitsSeats(oneViewer)
}

const streamColumns = `id, scope, namespace, seats, turn_ms, public, created_ms, protected, one_viewer, recorded, rewind, opens_ms, transcoded, region, hls_access, restricted,
	shared_seats, public_ms, unconfirmed`

// AddStream adds a stream. ErrExists: the account has one with this namespace.
func (s streamTables) AddStream(ctx context.Context, v Stream) error {
	return s.AddStreamWithKeys(ctx, v, nil)
}

// AddStreamWithKeys adds a stream together with its first keys, or nothing.
func (s streamTables) AddStreamWithKeys(ctx context.Context, v Stream, keys []StreamKey) error {
	return s.change(ctx, "add stream", func(tx *sql.Tx) error {
		if err := roomForStream(ctx, tx, v.Scope); err != nil {
			return err
		}
		if v.Transcode {
			if err := roomToTranscode(ctx, tx, v.Scope); err != nil {
				return err
			}
		}
		shared, err := s.sharesNames(ctx, tx, v.Scope, v.Namespace)
		if err != nil {
			return err
		}
		opens := sql.Null[int64]{V: toMs(v.Created.Add(ownership.Settle)), Valid: shared}
		_, err = tx.ExecContext(ctx, `INSERT INTO streams (`+streamColumns+`, recorded_ms) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20)`,
			v.ID, v.Scope, v.Namespace, nullable(v.Seats), nullable(milliseconds(v.Turn)), flag(v.Public), toMs(v.Created), flag(v.Protected), flag(v.OneViewer),
			flag(v.Record), flag(v.Rewind), opens, flag(v.Transcode), v.Region, v.HLSAccess, flag(false),
			flag(v.SharedSeats), nil, nil, sql.Null[int64]{V: toMs(v.Created), Valid: v.Record})
		if err != nil {
			return err
		}
		for _, k := range keys {
			if err := addStreamKey(ctx, tx, k); err != nil {
				return err
			}
		}
		if shared {
			return handOver(ctx, tx, v.Created, v.Scope, v.Namespace)
		}
		return changeRoute(ctx, tx, v.Created, v.Scope, v.Namespace)
	})
}

// roomForStream returns an error if an account has all the streams that it may have.
func roomForStream(ctx context.Context, tx *sql.Tx, scope string) error {
	if err := lockAccount(ctx, tx, scope); err != nil { // otherwise two calls could take the last place
		return err
	}
	a, err := account(ctx, tx, scope)
	if err != nil {
		return err
	}
	const count = `SELECT stream_count FROM accounts WHERE scope = $1`
	if a.Streams != nil && *a.Streams < MaxStreams {
		err = room(ctx, tx, int(*a.Streams), count, scope)
		if errors.Is(err, ErrTooMany) {
			err = &LimitError{StreamsLimit, *a.Streams}
		}
		return err
	}
	return room(ctx, tx, MaxStreams, count, scope)
}

// Stream returns a stream by its id, or ErrNotFound.
func (s streamTables) Stream(ctx context.Context, id string) (Stream, error) {
	v, err := stream(ctx, s.read, id)
	return v, explain("read stream", err)
}

func stream(ctx context.Context, q querier, id string) (Stream, error) {
	return scanStream(q.QueryRowContext(ctx, `SELECT `+streamColumns+` FROM streams WHERE id = $1`, id).Scan)
}

// Streams returns up to limit streams ordered by id, starting behind after. An empty scope means all.
func (s streamTables) Streams(ctx context.Context, scope, after string, limit int) ([]Stream, error) {
	return s.FindStreams(ctx, StreamFilter{Scope: scope}, after, limit)
}

// StreamFilter selects streams. An empty field matches all.
type StreamFilter struct {
	Scope     string
	Namespace string
	Prefix    string // of the namespace
}

// FindStreams returns up to limit streams that match a filter, ordered by id, starting behind after.
func (s streamTables) FindStreams(ctx context.Context, f StreamFilter, after string, limit int) ([]Stream, error) {
	where, args := ``, []any{after, limit}
	beginning := `SUBSTR(namespace, 1, $3)` // LIKE would take % and _ for wildcards
	if f.Prefix != "" {
		args = append(args, utf8.RuneCountInString(f.Prefix))
	}
	for _, only := range [][2]string{{"scope", f.Scope}, {"namespace", f.Namespace}, {beginning, f.Prefix}} {
		if only[1] != "" {
			args = append(args, only[1])
			where += fmt.Sprintf(` AND %s = $%d`, only[0], len(args))
		}
	}
	all, err := list(ctx, s.read, scanStream, `SELECT `+streamColumns+` FROM streams WHERE id > $1`+where+` ORDER BY id LIMIT $2`, args...)
	return all, explain("list streams", err)
}

// UpdateStream changes a stream with edit and returns the result. Its id, scope, namespace and creation
// stay. Seats in use keep the turn that they were given, and those of anonymous viewers end when it is made private.
func (s streamTables) UpdateStream(ctx context.Context, scope, id string, edit func(*Stream)) (v Stream, err error) {
	err = s.change(ctx, "change stream", func(tx *sql.Tx) error {
		if err := lockAccount(ctx, tx, scope); err != nil { // for its limits; always before a stream
			return err
		}
		if v, err = lockedStream(ctx, tx, id); err != nil {
			return err
		}
		if v.Scope != scope {
			return ErrNotFound
		}
		was := v
		if edit(&v); v.Transcode && !was.Transcode {
			if err := roomToTranscode(ctx, tx, scope); err != nil {
				return err
			}
		}
		if err := s.changeAccess(ctx, tx, time.Now(), was, &v); err != nil {
			return err
		}
		if (was.Turn != nil) != (v.Turn != nil) || was.Protected != v.Protected || was.Public != v.Public || was.OneViewer != v.OneViewer ||
			was.Record != v.Record || was.Rewind != v.Rewind || was.Transcode != v.Transcode || was.Region != v.Region ||
			was.HLSAccess != v.HLSAccess || (was.Seats != nil) != (v.Seats != nil) || was.SharedSeats != v.SharedSeats || was.Unconfirmed != v.Unconfirmed {
			if err := changeRoute(ctx, tx, time.Now(), scope, was.Namespace); err != nil {
				return err
			}
		}
		if v.Record && !was.Record {
			if _, err := tx.ExecContext(ctx, `UPDATE streams SET recorded_ms = $1 WHERE id = $2`, toMs(time.Now()), id); err != nil {
				return err
			}
		}
		_, err := tx.ExecContext(ctx, `UPDATE streams SET seats = $1, turn_ms = $2, public = $3, protected = $4, one_viewer = $5, recorded = $6, rewind = $7,
			transcoded = $8, region = $9, hls_access = $10, restricted = $11, shared_seats = $12, public_ms = $13, unconfirmed = $14 WHERE id = $15`,
			nullable(v.Seats), nullable(milliseconds(v.Turn)), flag(v.Public), flag(v.Protected), flag(v.OneViewer), flag(v.Record), flag(v.Rewind), flag(v.Transcode), v.Region, v.HLSAccess, flag(v.Restricted),
			flag(v.SharedSeats), timeOrNull(v.PublicSince), flag(v.Unconfirmed && !v.Public), id)
		return err
	})
	return v, err
}

// RemoveStream deletes a stream of a scope and closes its tokens, also those of its clips.
func (s streamTables) RemoveStream(ctx context.Context, now time.Time, scope, id string) error {
	return s.change(ctx, "remove stream", func(tx *sql.Tx) error {
		if err := lockAccount(ctx, tx, scope); err != nil { // a stream that is being added has to see this one or its handover
			return err
		}
		if err := keepTenures(ctx, tx, now, scope, id); err != nil {
			return err
		}
		var namespace string
		if err := tx.QueryRowContext(ctx, `DELETE FROM streams WHERE id = $1 AND scope = $2 RETURNING namespace`, id, scope).Scan(&namespace); err != nil {
			return err
		}
		closed, err := refuse(ctx, tx, now, `stream = $2`, id)
		if err != nil {
			return err
		}
		if err := noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: streamRemoved, Scope: scope, Stream: id}); err != nil {
			return err
		}
		if err := handOver(ctx, tx, now, scope, namespace); err != nil || closed == 0 {
			return err
		}
		_, err = tx.ExecContext(ctx, `UPDATE handovers SET closed_rev = scope_rev WHERE scope = $1 AND namespace = $2`, scope, namespace)
		return err
	})
}

// lockStream locks a stream until the end of the transaction. It updates no column that seats refer to, because SQLite
// would then check all of them.
func lockStream(ctx context.Context, tx *sql.Tx, id string) error {
	return changed(tx.ExecContext(ctx, `UPDATE streams SET taken = taken WHERE id = $1`, id))
}

func scanStream(scan func(...any) error) (v Stream, err error) {
	var seats, turn, protected, oneViewer, record, rewind, opens, transcode, restricted, shared, publicSince, unconfirmed sql.Null[int64]
	var public, created int64
	var region, hlsAccess sql.Null[string]
	err = scan(&v.ID, &v.Scope, &v.Namespace, &seats, &turn, &public, &created, &protected, &oneViewer, &record, &rewind, &opens, &transcode, &region, &hlsAccess, &restricted,
		&shared, &publicSince, &unconfirmed)
	v.Unconfirmed = unconfirmed.V != 0
	v.Restricted, v.SharedSeats, v.PublicSince = restricted.V != 0, shared.V != 0, timeOrZero(publicSince)
	v.Opens, v.Transcode, v.Region, v.HLSAccess = timeOrZero(opens), transcode.V != 0, region.V, hlsAccess.V
	v.Protected, v.OneViewer, v.Record, v.Rewind = protected.V != 0, oneViewer.V != 0, record.V != 0, rewind.V != 0
	v.Seats, v.Public, v.Created = pointer(seats), public != 0, fromMs(created)
	if turn.Valid {
		d := time.Duration(turn.V) * time.Millisecond
		v.Turn = &d
	}
	return v, err
}

func milliseconds(d *time.Duration) *int64 {
	if d == nil {
		return nil
	}
	ms := d.Milliseconds()
	return &ms
}

func flag(b bool) int64 {
	if b {
		return 1
	}
	return 0
}
