package store

import (
	"context"
	"database/sql"
)

// TakeLostHLS returns the ids of the streams that a migration has taken HLS from, because it bypassed their seats. Each is returned once.
func (s journalTables) TakeLostHLS(ctx context.Context) (ids []string, err error) {
	const lost = ` FROM notes WHERE name LIKE 'lost HLS %'`
	ids, err = list(ctx, s.read, text, `SELECT value`+lost)
	if err != nil || len(ids) == 0 {
		return nil, explain("list streams that lost HLS", err)
	}
	return ids, s.change(ctx, "forget streams that lost HLS", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `DELETE`+lost)
		return err
	})
}
