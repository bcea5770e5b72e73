package store

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/events"
)

// TimedEvents are the events that accounts have added to their live streams. The store has them only while they are
// published, so that every instance publishes the same ones and a restart loses none. They are in no backup.
type TimedEvents struct{ db *database }

// TimedEvents returns that table.
func (s *Store) TimedEvents() TimedEvents { return TimedEvents{s.database} }

// TimedEvent is an event at a time of a stream's media.
type TimedEvent struct {
	events.Event
	Stream   string
	Time     time.Duration // on the timestamps of the event's run
	Due      time.Time     // when the broadcast is expected to reach Time
	Sequence int64         // grows with each event of the stream; set by the store
}

// eventRetention is how long an event stays after its end. Until then its id is taken, and its stream's feed stays open.
const eventRetention = time.Minute

// Add saves an event whose data has size bytes. It returns ErrExists if the id is taken, and an error that wraps
// [events.ErrRate] beyond the limits of a stream.
func (s TimedEvents) Add(ctx context.Context, now time.Time, e TimedEvent, size int) error {
	return s.db.changeUnsynced(ctx, "add event", func(tx *sql.Tx) error {
		if err := lockStream(ctx, tx, e.Stream); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `DELETE FROM timed_events WHERE stream = $1 AND ends_ms <= $2`, e.Stream, retained(now))
		if err != nil {
			return err
		}
		var sequence, paid, count, bytes int64
		err = tx.QueryRowContext(ctx, `SELECT COALESCE(MAX(sequence), 0), COALESCE(MAX(paid_ms), 0),
				COUNT(CASE WHEN ends_ms > $2 THEN 1 END), COALESCE(SUM(CASE WHEN ends_ms > $2 THEN size END), 0)
			FROM timed_events WHERE stream = $1`, e.Stream, toMs(now)).Scan(&sequence, &paid, &count, &bytes)
		if err != nil {
			return err
		}
		// The rate is a token bucket in the form of GCRA: paid is the time at which the bucket is full again.
		const cost = 1000 / events.Rate
		paid = max(paid, toMs(now)) + cost
		if paid-toMs(now) > events.Burst*cost {
			return events.ErrRate
		}
		if count >= events.MaxWindow || bytes+int64(size) > events.MaxWindowSize {
			return events.ErrFull
		}
		sequence = max(sequence+1, now.UnixMicro()) // which keeps it growing after the stream's rows have expired
		ends := max(toMs(e.Due.Add(e.Duration)), toMs(now))
		_, err = tx.ExecContext(ctx, `INSERT INTO timed_events
				(stream, sequence, id, type, value, duration_ms, run, time_ms, due_ms, ends_ms, paid_ms, size, public, aired_ms)
			VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)`,
			e.Stream, sequence, e.ID, e.Type, string(e.Value), e.Duration.Milliseconds(), e.Run, e.Time.Milliseconds(),
			toMs(e.Due), ends, paid, size, flag(e.Public), toMs(now))
		return err
	})
}

// retained returns the time after which an event must have ended to be kept.
func retained(now time.Time) int64 { return toMs(now.Add(-eventRetention)) }

// After returns the events of a stream's run with a higher sequence than the given one, in order.
func (s TimedEvents) After(ctx context.Context, stream, run string, sequence int64) ([]TimedEvent, error) {
	all, err := list(ctx, s.db.read, func(scan func(...any) error) (e TimedEvent, err error) {
		var value string
		var duration, at, due int64
		err = scan(&e.Sequence, &e.ID, &e.Type, &value, &duration, &at, &due, &e.Public)
		e.Stream, e.Run, e.Value, e.Due = stream, run, []byte(value), fromMs(due)
		e.Duration, e.Time = time.Duration(duration)*time.Millisecond, time.Duration(at)*time.Millisecond
		return e, err
	}, `SELECT sequence, id, type, value, duration_ms, time_ms, due_ms, public <> 0 FROM timed_events
		WHERE stream = $1 AND run = $2 AND sequence > $3 ORDER BY sequence`, stream, run, sequence)
	return all, explain("read events", err)
}

// Newest returns the highest sequence of each stream that has events.
func (s TimedEvents) Newest(ctx context.Context, now time.Time) (map[string]int64, error) {
	all, err := list(ctx, s.db.read, func(scan func(...any) error) (e TimedEvent, err error) {
		err = scan(&e.Stream, &e.Sequence)
		return e, err
	}, `SELECT stream, MAX(sequence) FROM timed_events WHERE ends_ms > $1 GROUP BY stream`, retained(now))
	newest := make(map[string]int64, len(all))
	for _, e := range all {
		newest[e.Stream] = e.Sequence
	}
	return newest, explain("read events", err)
}

// CarryOver moves the events of other runs that were due after since to a run whose media time is at when the clock
// shows now. Those that are overdue get that time.
func (s TimedEvents) CarryOver(ctx context.Context, now time.Time, stream, run string, at time.Duration, since time.Time) error {
	const waiting = `stream = $1 AND run <> $2 AND due_ms > $3`
	err := room(ctx, s.db.read, 1, `SELECT COUNT(*) FROM timed_events WHERE `+waiting, stream, run, toMs(since))
	if !errors.Is(err, ErrTooMany) { // there are none, so nothing needs to be written
		return explain("read events", err)
	}
	return s.db.changeUnsynced(ctx, "move events", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `UPDATE timed_events
			SET run = $2, time_ms = $5 + CASE WHEN due_ms > $4 THEN due_ms - $4 ELSE 0 END WHERE `+waiting,
			stream, run, toMs(since), toMs(now), at.Milliseconds())
		return err
	})
}

// replacedRun is the run of the events that [TimedEvents.Disown] has taken from a publisher without one.
const replacedRun = "(replaced)"

// Disown is for publishers whose catalog names no run. It makes the events of an earlier one those of another run: all
// by whose timestamps the media time 0 was before epoch.
func (s TimedEvents) Disown(ctx context.Context, stream string, epoch time.Time) error {
	return s.db.changeUnsynced(ctx, "disown events", func(tx *sql.Tx) error {
		const disown = `UPDATE timed_events SET run = $1 WHERE stream = $2 AND run = '' AND due_ms - time_ms < $3`
		_, err := tx.ExecContext(ctx, disown, replacedRun, stream, toMs(epoch))
		return err
	})
}

// NoteAired records that a stream's run was live at a time.
func (s TimedEvents) NoteAired(ctx context.Context, stream, run string, at time.Time) error {
	return s.db.changeUnsynced(ctx, "note that a run is live", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `UPDATE timed_events SET aired_ms = $1 WHERE stream = $2 AND run = $3`, toMs(at), stream, run)
		return err
	})
}

// LastAired returns when a stream was last known to be live, by the events that were added before a time; zero = unknown.
func (s TimedEvents) LastAired(ctx context.Context, stream string, before time.Time) (time.Time, error) {
	var at sql.Null[int64]
	const last = `SELECT MAX(aired_ms) FROM timed_events WHERE stream = $1 AND sequence < $2` // see Add
	err := s.db.read.QueryRowContext(ctx, last, stream, before.UnixMicro()).Scan(&at)
	return timeOrZero(at), explain("read events", err)
}

// EndShow deletes the events of a stream that were added before a time, except those of the run that is live, if it has a name.
func (s TimedEvents) EndShow(ctx context.Context, stream, run string, before time.Time) error {
	return s.db.changeUnsynced(ctx, "delete events", func(tx *sql.Tx) error {
		const earlier = `DELETE FROM timed_events WHERE stream = $1 AND (run <> $2 OR run = '') AND sequence < $3` // see Add
		_, err := tx.ExecContext(ctx, earlier, stream, run, before.UnixMicro())
		return err
	})
}

// forgetTimedEvents deletes the events that are past their retention.
func forgetTimedEvents(ctx context.Context, tx *sql.Tx, now time.Time) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM timed_events WHERE ends_ms <= $1`, retained(now))
	return err
}
