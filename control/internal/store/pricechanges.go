package store

import (
	"context"
	"database/sql"
	"time"
)

// PriceChange is a step in the history of prices. Package costs defines the JSON in it.
type PriceChange struct {
	At      int64 // Unix time in milliseconds
	Prices  string
	Traffic string
}

// PriceChanges returns all changes, oldest first. Those outside [from, to) have "null" in place of their traffic.
func (l Ledger) PriceChanges(ctx context.Context, from, to time.Time) ([]PriceChange, error) {
	all, err := list(ctx, l.db.read, func(scan func(...any) error) (c PriceChange, err error) {
		err = scan(&c.At, &c.Prices, &c.Traffic)
		return c, err
	}, `SELECT at_ms, prices, CASE WHEN at_ms >= $1 AND at_ms < $2 THEN traffic ELSE 'null' END FROM price_changes ORDER BY at_ms`, toMs(from), toMs(to))
	return all, explain("read changes of prices", err)
}

// AddPriceChange appends a change to the history.
func (l Ledger) AddPriceChange(ctx context.Context, c PriceChange) error {
	return l.db.change(ctx, "save change of prices", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `INSERT INTO price_changes (at_ms, prices, traffic) VALUES ($1, $2, $3)`, c.At, c.Prices, c.Traffic)
		return err
	})
}
