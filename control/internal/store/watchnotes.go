package store

import (
	"context"
	"database/sql"
	"maps"
	"slices"
	"time"
)

// SetNotes saves several notes at once, by name. It fails with ErrNoWatch if another instance holds the watch.
func (w *Watch) SetNotes(ctx context.Context, now time.Time, notes map[string]string) error {
	return w.change(ctx, "write notes", func(tx *sql.Tx) error {
		for _, name := range slices.Sorted(maps.Keys(notes)) {
			if _, err := tx.ExecContext(ctx, setNote, name, notes[name], toMs(now)); err != nil {
				return err
			}
		}
		return nil
	})
}
