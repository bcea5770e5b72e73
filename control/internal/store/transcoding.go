package store

import (
	"context"
	"database/sql"
	"errors"
)

// TranscodedLimit is the limit on the transcoded streams of an account in a [LimitError].
const TranscodedLimit = "transcoded streams"

// roomToTranscode returns an error if a locked account has all the transcoded streams that it may have.
func roomToTranscode(ctx context.Context, tx *sql.Tx, scope string) error {
	a, err := account(ctx, tx, scope)
	if err != nil || a.Transcoded == nil {
		return err
	}
	err = room(ctx, tx, int(*a.Transcoded), `SELECT COUNT(*) FROM streams WHERE scope = $1 AND transcoded <> 0`, scope)
	if errors.Is(err, ErrTooMany) {
		return &LimitError{TranscodedLimit, *a.Transcoded}
	}
	return err
}

// limitTranscoding switches transcoding off for the newest streams of a locked account that are beyond its limit.
func limitTranscoding(ctx context.Context, tx *sql.Tx, a Account) (changed bool, err error) {
	if a.Transcoded == nil {
		return false, nil
	}
	result, err := tx.ExecContext(ctx, `UPDATE streams SET transcoded = 0 WHERE id IN
		(SELECT id FROM streams WHERE scope = $1 AND transcoded <> 0 ORDER BY created_ms, id LIMIT $2 OFFSET $3)`, a.Scope, MaxStreams, *a.Transcoded)
	if err != nil {
		return false, err
	}
	n, err := result.RowsAffected()
	return n > 0, err
}
