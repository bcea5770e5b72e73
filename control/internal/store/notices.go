package store

import (
	"context"
	"database/sql"

	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
)

// Notices returns what accounts have been told about their limits.
func (w *Watch) Notices(ctx context.Context) (map[quota.Key]quota.Notice, error) {
	all := make(map[quota.Key]quota.Notice)
	_, err := list(ctx, w.db.read, func(scan func(...any) error) (k quota.Key, err error) {
		var n quota.Notice
		err = scan(&k.Scope, &k.What, &n.Level, &n.Limit, &n.Period)
		all[k] = n
		return k, err
	}, `SELECT scope, what, level, most, period FROM limit_notices`)
	return all, explain("read notices of limits", err)
}

// SaveNotices replaces notices, and queues the events that tell of them. ErrNotFound: an account has just been deleted.
func (w *Watch) SaveNotices(ctx context.Context, notices map[quota.Key]quota.Notice, events []webhook.Event) error {
	var rows [][]any
	for k, n := range notices {
		rows = append(rows, []any{k.Scope, k.What, int64(n.Level), n.Limit, n.Period})
	}
	return w.change(ctx, "save notices of limits", func(tx *sql.Tx) error {
		err := w.db.insertAll(ctx, tx, `limit_notices (scope, what, level, most, period)`,
			`ON CONFLICT (scope, what) DO UPDATE SET level = excluded.level, most = excluded.most, period = excluded.period`, rows)
		if err != nil {
			return err
		}
		return Webhooks{w.db}.publish(ctx, tx, events)
	})
}
