package store

import (
	"context"
	"database/sql"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
)

// OnAir is the part of a store that has the status of streams and their audience over time. It is for the control API.
type OnAir struct{ db *database }

// OnAir returns that part.
func (s *Store) OnAir() OnAir { return OnAir{s.database} }

const statusColumns = `stream, scope, namespace, live, since_ms, encoder, viewers, peak, peak_ms, bitrate, open_ms, open_viewers, open_bitrate, unrecorded`

// optionalMs and optionalTime convert times that may be zero.
func optionalMs(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return toMs(t)
}

func optionalTime(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return fromMs(ms)
}

func scanStatus(scan func(...any) error) (s onair.Status, err error) {
	var live, since, peak, open int64
	var unrecorded sql.Null[int64]
	err = scan(&s.Stream, &s.Scope, &s.Namespace, &live, &since, &s.Encoder, &s.Viewers, &s.Peak, &peak, &s.Bitrate, &open, &s.Open.Viewers, &s.Open.Bitrate, &unrecorded)
	s.Unrecorded = live != 0 && unrecorded.V != 0 // an older instance does not reset it
	s.Live, s.Since, s.PeakAt, s.Open.Start = live != 0, optionalTime(since), optionalTime(peak), optionalTime(open)
	return s, err
}

// Statuses returns the status of streams by their ids. One that was never published or watched has none.
func (o OnAir) Statuses(ctx context.Context, streams ...string) (map[string]onair.Status, error) {
	among, arg := o.db.among("stream", streams)
	found, err := list(ctx, o.db.read, scanStatus, `SELECT `+statusColumns+` FROM stream_status WHERE `+among, arg)
	all := make(map[string]onair.Status, len(found))
	for _, s := range found {
		all[s.Stream] = s
	}
	return all, explain("read status of streams", err)
}

// Active returns the streams that are live or watched, or were in a minute that is not in their history yet.
func (o OnAir) Active(ctx context.Context) ([]onair.Status, error) {
	all, err := list(ctx, o.db.read, scanStatus, `SELECT `+statusColumns+` FROM stream_status WHERE live <> 0 OR open_ms <> 0`)
	return all, explain("read status of streams", err)
}

// Unrecorded returns the paths of up to limit live streams that should be recorded and are not.
func (o OnAir) Unrecorded(ctx context.Context, limit int) ([]string, error) {
	all, err := list(ctx, o.db.read, text, `SELECT scope || '/' || namespace FROM stream_status WHERE unrecorded = 1 AND live <> 0 ORDER BY scope, namespace LIMIT $1`, limit)
	return all, explain("read status of streams", err)
}

// History returns the points of a stream that are kept, oldest first, with the one that is still open.
func (o OnAir) History(ctx context.Context, now time.Time, stream string, step onair.Step) ([]onair.Point, error) {
	status, err := o.Statuses(ctx, stream) // first, so that a point that is closed meanwhile is not missed
	if err != nil {
		return nil, err
	}
	all, err := list(ctx, o.db.read, func(scan func(...any) error) (p onair.Point, err error) {
		var start int64
		err = scan(&start, &p.Viewers, &p.Bitrate)
		p.Start = fromMs(start)
		return p, err
	}, `SELECT start_ms, viewers, bitrate FROM stream_history WHERE stream = $1 AND step_ms = $2 AND start_ms >= $3 ORDER BY start_ms`,
		stream, step.Length.Milliseconds(), toMs(now.Add(-step.Keep)))
	return step.With(all, status[stream].Open), explain("read audience", err)
}

// Publishers returns the tokens of publishers among some ids.
func (o OnAir) Publishers(ctx context.Context, ids []string) ([]Token, error) {
	among, arg := o.db.among("id", ids)
	all, err := list(ctx, o.db.read, scanToken, `SELECT `+tokenColumns+` FROM tokens WHERE publisher = 1 AND `+among, arg)
	return all, explain("read tokens", err)
}

// UnmarkedPublishers returns up to limit tokens of publishers that older programs have issued: their ids do not tell.
func (o OnAir) UnmarkedPublishers(ctx context.Context, limit int) ([]Token, error) {
	all, err := list(ctx, o.db.read, scanToken, `SELECT `+tokenColumns+` FROM tokens WHERE publisher = 1 AND id NOT LIKE '%.p-%' LIMIT $1`, limit)
	return all, explain("read tokens", err)
}

// Save stores what a round has found, and queues the events that tell of it.
func (w *Watch) Save(ctx context.Context, updates []onair.Update, events ...webhook.Event) error {
	var statuses, points [][]any
	for _, u := range updates {
		live := int64(0)
		if u.Live {
			live = 1
		}
		statuses = append(statuses, []any{u.Stream, u.Scope, u.Namespace, live, optionalMs(u.Since), u.Encoder, u.Viewers, u.Peak, optionalMs(u.PeakAt),
			u.Bitrate, optionalMs(u.Open.Start), u.Open.Viewers, u.Open.Bitrate, flag(u.Unrecorded)})
		if p := u.Closed; !p.Start.IsZero() {
			for _, step := range []onair.Step{onair.Minutes, onair.Hours} {
				points = append(points, []any{u.Stream, step.Length.Milliseconds(), toMs(p.Start.Truncate(step.Length)), p.Viewers, p.Bitrate})
			}
		}
	}
	higher := func(c string) string {
		return c + ` = CASE WHEN excluded.` + c + ` > stream_history.` + c + ` THEN excluded.` + c + ` ELSE stream_history.` + c + ` END`
	}
	return w.change(ctx, "save status of streams", func(tx *sql.Tx) error {
		err := w.db.insertAll(ctx, tx, `stream_status (`+statusColumns+`)`, `ON CONFLICT (stream) DO UPDATE SET live = excluded.live,
			since_ms = excluded.since_ms, encoder = excluded.encoder, viewers = excluded.viewers, peak = excluded.peak, peak_ms = excluded.peak_ms,
			bitrate = excluded.bitrate, open_ms = excluded.open_ms, open_viewers = excluded.open_viewers, open_bitrate = excluded.open_bitrate,
			unrecorded = excluded.unrecorded`, statuses)
		if err == nil {
			err = Webhooks{w.db}.publish(ctx, tx, events)
		}
		if err != nil {
			return err
		}
		return w.db.insertAll(ctx, tx, `stream_history (stream, step_ms, start_ms, viewers, bitrate)`,
			`ON CONFLICT (stream, step_ms, start_ms) DO UPDATE SET `+higher("viewers")+`, `+higher("bitrate"), points)
	})
}

// historyBatch is how many old points of each length one call of Prune deletes: more than a minute adds.
const historyBatch = 40_000

// Prune deletes points that are no longer kept, and the status of deleted streams once they are idle.
func (o OnAir) Prune(ctx context.Context, now time.Time) error {
	return o.db.change(ctx, "prune audience", func(tx *sql.Tx) error {
		for _, step := range []onair.Step{onair.Minutes, onair.Hours} {
			_, err := tx.ExecContext(ctx, `DELETE FROM stream_history WHERE (stream, step_ms, start_ms) IN
				(SELECT stream, step_ms, start_ms FROM stream_history WHERE step_ms = $1 AND start_ms < $2 LIMIT $3)`,
				step.Length.Milliseconds(), toMs(now.Add(-step.Keep)), historyBatch)
			if err != nil {
				return err
			}
		}
		_, err := tx.ExecContext(ctx, `DELETE FROM stream_status WHERE live = 0 AND open_ms = 0 AND NOT EXISTS (SELECT 1 FROM streams WHERE id = stream_status.stream)`)
		return err
	})
}
