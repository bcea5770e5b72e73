package store

import (
	"context"
	"database/sql"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// maxPrivatePeriods limits those of a stream. Beyond it the oldest two are joined, which closes what was recorded between them.
const maxPrivatePeriods = 1000

// ErrStillPrivate refuses to open a recording that goes on in a private stream.
var ErrStillPrivate = errors.New("it is still being recorded in private: make the stream public first, or wait for the end")

// Restriction is a public stream whose anonymous viewers reach only some of its recordings.
type Restriction struct {
	Scope, Stream string
	Recordings    []string // their ids, the newest first
}

// reviseAccess gives the public recordings, and the scope file that lists them, new revisions.
func reviseAccess(ctx context.Context, tx *sql.Tx, now time.Time) error {
	if err := bump(ctx, tx, scopeRevision, now); err != nil {
		return err
	}
	return bump(ctx, tx, recordingsRevision, now)
}

// changeAccess does what follows when access to a locked stream changes. It sets v.Restricted and v.PublicSince, which the caller saves.
func (s *database) changeAccess(ctx context.Context, tx *sql.Tx, now time.Time, was Stream, v *Stream) (err error) {
	switch {
	case was.Public && !v.Public:
		v.PublicSince, err = time.Time{}, s.makePrivate(ctx, tx, now, v.ID)
	case was.Unconfirmed && !v.Unconfirmed && !v.Public: // it has been private since the backup, but has kept its viewers
		err = endAnonymousViewers(ctx, tx, now, v.ID)
	case !was.Public && v.Public:
		v.Restricted, v.PublicSince, err = true, fromMs(toMs(now)), endPrivatePeriod(ctx, tx, now, v.ID)
	case v.Public && was.Rewind && !v.Rewind: // anonymous tokens that are still valid have the right
		v.Restricted = true
	}
	if err == nil && (was.Public || was.Unconfirmed && !v.Unconfirmed) && !v.Public {
		err = narrow(ctx, tx, now, *v, madePrivate, "")
	}
	if err == nil && was.Rewind && !v.Rewind {
		err = narrow(ctx, tx, now, *v, rewindOff, "")
	}
	if err == nil && stricterHLS(v.HLSAccess, was.HLSAccess) {
		err = noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: hlsNarrowed, Scope: v.Scope, Stream: v.ID, ID: v.HLSAccess})
	}
	if err == nil {
		err = noteSeatRules(ctx, tx, now, v.Scope, v.ID, seatRules{was.OneViewer, was.SharedSeats}, seatRules{v.OneViewer, v.SharedSeats})
	}
	if err != nil || was.Public == v.Public && was.Rewind == v.Rewind && was.oneViewer() == v.oneViewer() {
		return err
	}
	return reviseAccess(ctx, tx, now)
}

// narrow notes a withdrawal about a locked stream, and closes the clips that follow its shows.
func narrow(ctx context.Context, tx *sql.Tx, now time.Time, v Stream, kind, id string) error {
	if err := closeFollowers(ctx, tx, now, v.ID); err != nil {
		return err
	}
	return noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: kind, Scope: v.Scope, Stream: v.ID, ID: id})
}

// makePrivate begins a private period, and sends the anonymous viewers away.
func (s *database) makePrivate(ctx context.Context, tx *sql.Tx, now time.Time, stream string) error {
	if s.postgres { // only this lock makes new seats wait, through their foreign key
		if _, err := tx.ExecContext(ctx, `SELECT 1 FROM streams WHERE id = $1 FOR UPDATE`, stream); err != nil {
			return err
		}
	}
	if _, err := tx.ExecContext(ctx, `UPDATE streams SET private_ms = $1 WHERE id = $2`, toMs(now), stream); err != nil {
		return err
	}
	return endAnonymousViewers(ctx, tx, now, stream)
}

func endAnonymousViewers(ctx context.Context, tx *sql.Tx, now time.Time, stream string) error {
	if err := endSeatsOf(ctx, tx, now, stream, AnonymousPrefix); err != nil {
		return err
	}
	return endAnonymousReplays(ctx, tx, now, stream)
}

// endPrivatePeriod saves the time for which a stream has been private.
func endPrivatePeriod(ctx context.Context, tx *sql.Tx, now time.Time, stream string) error {
	var since int64
	if err := tx.QueryRowContext(ctx, `SELECT COALESCE(private_ms, 0) FROM streams WHERE id = $1`, stream).Scan(&since); err != nil {
		return err
	}
	return addPrivatePeriod(ctx, tx, stream, rights.Period{From: since, Until: max(since+1, toMs(now))})
}

func addPrivatePeriod(ctx context.Context, tx *sql.Tx, stream string, p rights.Period) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO private_periods (stream, from_ms, until_ms) VALUES ($1, $2, $3)
		ON CONFLICT (stream, from_ms) DO UPDATE SET until_ms = excluded.until_ms WHERE excluded.until_ms > private_periods.until_ms`, stream, p.From, p.Until)
	if err != nil {
		return err
	}
	err = room(ctx, tx, maxPrivatePeriods+1, `SELECT COUNT(*) FROM private_periods WHERE stream = $1`, stream)
	if !errors.Is(err, ErrTooMany) {
		return err
	}
	const oldest = `stream = $1 AND from_ms = (SELECT MIN(from_ms) FROM private_periods WHERE stream = $1)`
	var from int64
	if err := tx.QueryRowContext(ctx, `DELETE FROM private_periods WHERE `+oldest+` RETURNING from_ms`, stream).Scan(&from); err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `UPDATE private_periods SET from_ms = $2 WHERE `+oldest, stream, from)
	return err
}

// SetPublic opens or closes one recording to the anonymous viewers of its stream. ErrNotFound: no archive has it, or it belongs
// to no stream that exists.
func (s Inventory) SetPublic(ctx context.Context, now time.Time, id string, public bool) error {
	return s.db.change(ctx, "change recording", func(tx *sql.Tx) error {
		var owner string
		var live bool
		err := tx.QueryRowContext(ctx, `SELECT owner, live <> 0 FROM recordings WHERE id = $1 AND `+notStale+` ORDER BY live DESC LIMIT 1`, id).Scan(&owner, &live)
		if err != nil {
			return err
		}
		return choose(ctx, tx, now, owner, []string{id}, live, public)
	})
}

// choose saves that some recordings or timelines of a stream are open or closed. live says that one is still being recorded.
func choose(ctx context.Context, tx *sql.Tx, now time.Time, owner string, ids []string, live, public bool) error {
	v, err := lockedStream(ctx, tx, owner)
	if err != nil {
		return err
	}
	if public && live && !v.Public {
		return ErrStillPrivate
	}
	for _, id := range ids {
		_, err = tx.ExecContext(ctx, `INSERT INTO recording_choices (id, stream, public, at_ms) VALUES ($1, $2, $3, $4)
			ON CONFLICT (id) DO UPDATE SET public = excluded.public, at_ms = excluded.at_ms`, id, owner, flag(public), toMs(now))
		if err == nil && !public {
			err = narrow(ctx, tx, now, v, recordingClosed, id)
		}
		if err != nil {
			return err
		}
	}
	return restrict(ctx, tx, now, v, v.Restricted || !public)
}

// SetAllPublic opens or closes all that a stream has recorded so far, also what no archive has reported yet.
func (s Inventory) SetAllPublic(ctx context.Context, now time.Time, stream string, public bool) error {
	return s.db.change(ctx, "change recordings", func(tx *sql.Tx) error {
		v, err := lockedStream(ctx, tx, stream)
		if err != nil {
			return err
		}
		for _, table := range []string{"recording_choices", "private_periods"} {
			if _, err := tx.ExecContext(ctx, `DELETE FROM `+table+` WHERE stream = $1`, stream); err != nil {
				return err
			}
		}
		if public { // a private stream's present period begins anew
			_, err = tx.ExecContext(ctx, `UPDATE streams SET private_ms = $1 WHERE id = $2`, toMs(now), stream)
		} else {
			err = addPrivatePeriod(ctx, tx, stream, rights.Period{Until: toMs(now)})
		}
		if err == nil && !public {
			err = narrow(ctx, tx, now, v, recordingsClosed, "")
		}
		if err != nil {
			return err
		}
		return restrict(ctx, tx, now, v, !public || v.Restricted && !v.Rewind)
	})
}

func lockedStream(ctx context.Context, tx *sql.Tx, id string) (Stream, error) {
	if err := lockStream(ctx, tx, id); err != nil {
		return Stream{}, err
	}
	return stream(ctx, tx, id)
}

// restrict saves whether a locked stream is restricted, and has its public recordings listed again.
func restrict(ctx context.Context, tx *sql.Tx, now time.Time, v Stream, restricted bool) error {
	if _, err := tx.ExecContext(ctx, `UPDATE streams SET restricted = $1 WHERE id = $2`, flag(restricted), v.ID); err != nil {
		return err
	}
	if err := reviseAccess(ctx, tx, now); err != nil || restricted == v.Restricted {
		return err
	}
	return changeRoute(ctx, tx, now, v.Scope, v.Namespace)
}

// restrictions returns those of all public streams.
func (s *database) restrictions(ctx context.Context, q querier) ([]Restriction, error) {
	const restricted = `streams.restricted <> 0 AND streams.public <> 0`
	public, err := s.publicRecordings(ctx, q, restricted+` AND streams.rewind <> 0`)
	if err != nil {
		return nil, err
	}
	return list(ctx, q, func(scan func(...any) error) (r Restriction, err error) {
		err = scan(&r.Scope, &r.Stream)
		r.Recordings = public[r.Stream]
		return r, err
	}, `SELECT scope, id FROM streams WHERE `+restricted+` ORDER BY id`)
}

// publicRecordings returns the ids of the public recordings among those that meet a condition, by stream, the newest first.
func (s *database) publicRecordings(ctx context.Context, q querier, where string, args ...any) (map[string][]string, error) {
	type recording struct {
		id, stream string
		recorded   rights.Period
		choice     *rights.Choice
	}
	private := make(map[string][]rights.Period)
	all, err := list(ctx, q, func(scan func(...any) error) (r recording, err error) {
		var live bool
		var privateSince, chosen, chosenAt sql.Null[int64]
		err = scan(&r.id, &r.stream, &r.recorded.From, &r.recorded.Until, &live, &privateSince, &chosen, &chosenAt)
		if live {
			r.recorded.Until = rights.Forever
		}
		if chosen.Valid {
			r.choice = &rights.Choice{Public: chosen.V != 0, At: chosenAt.V}
		}
		private[r.stream] = nil
		if privateSince.Valid {
			private[r.stream] = []rights.Period{{From: privateSince.V, Until: rights.Forever}}
		}
		return r, err
	}, `SELECT recordings.id, owner, MIN(began_ms), MAX(last_ms), MAX(live) <> 0,
			MAX(CASE WHEN streams.public = 0 THEN COALESCE(private_ms, 0) END), MAX(recording_choices.public), MAX(at_ms)
		FROM streams JOIN recordings ON owner = streams.id LEFT JOIN recording_choices ON recording_choices.id = recordings.id
		WHERE `+notStale+` AND `+where+` GROUP BY recordings.id, owner ORDER BY MIN(began_ms) DESC, recordings.id`, args...)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	among, arg := s.among("stream", slices.Collect(maps.Keys(private)))
	_, err = list(ctx, q, func(scan func(...any) error) (stream string, err error) {
		var p rights.Period
		err = scan(&stream, &p.From, &p.Until)
		private[stream] = append(private[stream], p)
		return stream, err
	}, `SELECT stream, from_ms, until_ms FROM private_periods WHERE `+among, arg)
	public := make(map[string][]string)
	for _, r := range all {
		if rights.IsPublic(r.recorded, r.choice, private[r.stream]) {
			public[r.stream] = append(public[r.stream], r.id)
		}
	}
	return public, err
}

// markPublic sets Public in a page of recordings.
func (s Inventory) markPublic(ctx context.Context, page []apitypes.ListedRecording) error {
	ids := make([]string, len(page))
	for i, r := range page {
		ids[i] = r.ID
	}
	among, arg := s.db.among("recordings.id", ids)
	public, err := s.db.publicRecordings(ctx, s.db.read, among, arg)
	for i, r := range page {
		page[i].Public = slices.Contains(public[r.Stream], r.ID)
	}
	return err
}

// forgetChoices drops those about recordings and timelines that no archive has, when the audit trail does.
func forgetChoices(ctx context.Context, tx *sql.Tx, now time.Time) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM recording_choices WHERE at_ms < $1
		AND NOT EXISTS (SELECT 1 FROM recordings WHERE recordings.id = recording_choices.id)
		AND NOT EXISTS (SELECT 1 FROM timelines WHERE timelines.id = recording_choices.id)`, toMs(now.Add(-ChangesKeep)))
	return err
}
