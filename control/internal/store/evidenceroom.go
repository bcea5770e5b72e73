package store

import (
	"context"
	"database/sql"
)

// Room is a kind of evidence whose size is counted on its own, so that it displaces no other.
type Room int

// The rooms. Queries rely on their numbers.
const (
	StreamRoom Room = iota
	ViewerRoom
	UnverifiedRoom
	Rooms
)

// roomTables says where the rows of each room are. Their stream, time and name identify them.
var roomTables = [Rooms]struct{ size, table, time, name, condition string }{
	StreamRoom:     {"stream_bytes", "evidence_hours", "hour_ms", "node", ""},
	ViewerRoom:     {"viewer_bytes", "evidence_viewers", "last_ms", "subject", VerifiedViewers.condition()},
	UnverifiedRoom: {"unverified_bytes", "evidence_viewers", "last_ms", "subject", UnverifiedViewers.condition()},
}

func growSizes(ctx context.Context, tx *sql.Tx, stream string, by [Rooms]int64) error {
	if by == [Rooms]int64{} {
		return nil
	}
	_, err := tx.ExecContext(ctx, `UPDATE evidence_sizes SET stream_bytes = stream_bytes + $1, viewer_bytes = viewer_bytes + $2,
		unverified_bytes = unverified_bytes + $3 WHERE stream = $4`, by[StreamRoom], by[ViewerRoom], by[UnverifiedRoom], stream)
	return err
}

// Used returns the bytes in each room.
func (e Evidence) Used(ctx context.Context) (used [Rooms]int64, err error) {
	err = e.db.read.QueryRowContext(ctx, `SELECT CAST(COALESCE(SUM(stream_bytes), 0) AS BIGINT), CAST(COALESCE(SUM(viewer_bytes), 0) AS BIGINT),
		CAST(COALESCE(SUM(unverified_bytes), 0) AS BIGINT) FROM evidence_sizes`).Scan(&used[StreamRoom], &used[ViewerRoom], &used[UnverifiedRoom])
	return used, explain("read the size of evidence", err)
}

// oldRow is a row that is to be evicted.
type oldRow struct {
	stream, name  string
	timeMs, bytes int64
}

// oldest returns the oldest rows of the account that has most in a room: enough to free some bytes, but at most limit.
func (e Evidence) oldest(ctx context.Context, room Room, bytes int64, limit int) ([]oldRow, error) {
	t := roomTables[room]
	scanRow := func(scan func(...any) error) (r oldRow, err error) {
		err = scan(&r.stream, &r.name, &r.timeMs, &r.bytes)
		return r, err
	}
	rows, err := list(ctx, e.db.read, scanRow, `SELECT stream, `+t.name+`, `+t.time+`, bytes FROM `+t.table+`
		WHERE scope = (SELECT scope FROM evidence_sizes GROUP BY scope ORDER BY SUM(`+t.size+`) DESC LIMIT 1)`+t.condition+`
		ORDER BY `+t.time+` LIMIT $1`, limit)
	n := 0
	for ; n < len(rows) && bytes > 0; n++ {
		bytes -= rows[n].bytes
	}
	return rows[:n], explain("find the oldest evidence", err)
}

// Evict deletes the oldest rows of the account that has most in a room, until some bytes are free or limit rows are gone.
func (e Evidence) Evict(ctx context.Context, room Room, bytes int64, limit int) (deleted int, err error) {
	rows, err := e.oldest(ctx, room, bytes, limit)
	if err != nil || len(rows) == 0 {
		return 0, err
	}
	byStream := make(map[string][]oldRow)
	var streams []string
	for _, row := range rows {
		byStream[row.stream], streams = append(byStream[row.stream], row), append(streams, row.stream)
	}
	err = e.db.changeUnsynced(ctx, "evict evidence", func(tx *sql.Tx) error {
		deleted = 0
		if err := e.lock(ctx, tx, streams); err != nil {
			return err
		}
		for stream, rows := range byStream {
			n, err := deleteOld(ctx, tx, room, stream, rows)
			if err != nil {
				return err
			}
			deleted += n
		}
		return nil
	})
	return deleted, err
}

// deleteOld deletes rows of a stream, except those that another instance has changed or deleted since they were read.
func deleteOld(ctx context.Context, tx *sql.Tx, room Room, stream string, rows []oldRow) (deleted int, err error) {
	t := roomTables[room]
	var grown [Rooms]int64
	for _, row := range rows {
		gone, err := list(ctx, tx, text, `DELETE FROM `+t.table+` WHERE stream = $1 AND `+t.name+` = $2 AND `+t.time+` = $3 AND bytes = $4`+t.condition+`
			RETURNING stream`, stream, row.name, row.timeMs, row.bytes)
		if err != nil {
			return 0, err
		}
		if len(gone) > 0 {
			deleted++
			grown[room] -= row.bytes
		}
	}
	return deleted, growSizes(ctx, tx, stream, grown)
}
