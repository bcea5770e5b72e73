package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"time"
)

// MaxAlerts limits the stored alerts. The newest are kept, and alerts about accounts are dropped first. After a restart
// they say what the operator knows, so they have to cover the loss and return of a large fleet.
const MaxAlerts = 4000

// AddAlert stores an alert once for each id.
func (s journalTables) AddAlert(ctx context.Context, id string, at time.Time, body json.RawMessage) error {
	return s.change(ctx, "add alert", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `INSERT INTO alerts (id, at_ms, body) VALUES ($1, $2, $3)
			ON CONFLICT (id) DO UPDATE SET body = excluded.body`, id, toMs(at), string(body))
		if err != nil {
			return err
		}
		// A relay that is lost with thousands of publishers must not push out the alerts about relays.
		_, err = tx.ExecContext(ctx, `DELETE FROM alerts WHERE (SELECT COUNT(*) FROM alerts) > $1 AND id NOT IN (
			SELECT id FROM alerts ORDER BY CASE WHEN body LIKE '{"type":"publisher.%' OR body LIKE '{"type":"shortage.%' THEN 1 ELSE 0 END,
				at_ms DESC, id LIMIT $1)`, MaxAlerts)
		if err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ('alerts', 1) ON CONFLICT (name) DO UPDATE SET value = revisions.value + 1`)
		return err
	})
}

// AlertsRevision rises with each alert that is stored; 0 = none was.
func (s journalTables) AlertsRevision(ctx context.Context) (rev uint64, err error) {
	err = s.read.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = 'alerts'`).Scan(&rev)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, nil
	}
	return rev, explain("read revision of alerts", err)
}

// Alerts returns the stored alerts, oldest first.
func (s journalTables) Alerts(ctx context.Context) ([]json.RawMessage, error) {
	all, err := list(ctx, s.read, func(scan func(...any) error) (json.RawMessage, error) {
		body, err := text(scan)
		return json.RawMessage(body), err
	}, `SELECT body FROM alerts ORDER BY at_ms, id`)
	return all, explain("read alerts", err)
}
