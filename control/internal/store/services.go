package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/services"
)

// Services is the part of a store through which instances of the control API share the reports of services.
type Services struct{ db *database }

// Services returns that part.
func (s *Store) Services() Services { return Services{s.database} }

// Save stores what an instance has heard. It does not wait for the disk, since reports are repeated.
func (s Services) Save(ctx context.Context, news []services.Record) error {
	if len(news) == 0 {
		return nil
	}
	return s.db.changeUnsynced(ctx, "save reports of services", func(tx *sql.Tx) error {
		for _, r := range news {
			if err := saveService(ctx, tx, r); err != nil {
				return err
			}
		}
		return nil
	})
}

func saveService(ctx context.Context, tx *sql.Tx, r services.Record) error {
	if r.Seen.IsZero() {
		_, err := tx.ExecContext(ctx, `UPDATE services SET refused_ms = $2 WHERE id = $1`, r.ID, toMs(r.Refused))
		return err
	}
	tokens := r.Tokens
	r.Tokens = nil // every instance reads the rest each second
	report, err := json.Marshal(r.ServiceReport)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO services (id, report, seen_ms) VALUES ($1, $2, $3)
		ON CONFLICT (id) DO UPDATE SET report = excluded.report, seen_ms = excluded.seen_ms, refused_ms = 0`, r.ID, string(report), toMs(r.Seen))
	if err == nil && tokens != nil {
		_, err = tx.ExecContext(ctx, `UPDATE services SET tokens = $2, tokens_ms = seen_ms WHERE id = $1`, r.ID, strings.Join(tokens, "\n"))
	}
	return err
}

// All returns the last report of each service, without its tokens.
func (s Services) All(ctx context.Context) ([]services.Record, error) {
	all, err := list(ctx, s.db.read, func(scan func(...any) error) (r services.Record, err error) {
		var report []byte
		var seen, refused, listed int64
		if err = scan(&r.ID, &report, &seen, &refused, &listed); err == nil {
			err = json.Unmarshal(report, &r.ServiceReport)
		}
		r.Seen, r.Refused, r.Listed = fromMs(seen), optionalTime(refused), optionalTime(listed)
		return r, err
	}, `SELECT id, report, seen_ms, refused_ms, tokens_ms FROM services`)
	return all, explain("read reports of services", err)
}

// Tokens returns the last list of tokens that a service has reported.
func (s Services) Tokens(ctx context.Context, id string) ([]string, error) {
	found, err := list(ctx, s.db.read, text, `SELECT tokens FROM services WHERE id = $1`, id)
	return strings.Fields(strings.Join(found, "")), explain("read tokens of a service", err)
}

// Forget drops a service, or returns ErrNotFound.
func (s Services) Forget(ctx context.Context, id string) error {
	return s.db.change(ctx, "forget service", func(tx *sql.Tx) error {
		return changed(tx.ExecContext(ctx, `DELETE FROM services WHERE id = $1`, id))
	})
}
