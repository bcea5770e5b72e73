package store

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// ErrNoWatch refuses a change of an instance that does not hold the watch.
var ErrNoWatch = errors.New("another instance watches the streams")

// Watch is one instance's claim to follow streams and tell accounts about them. It is apart from the lead, which only
// instances that can send alerts take. With an SQLite file it is always held.
type Watch struct {
	db      *database
	me      string
	renewed atomic.Pointer[time.Time] // nil = not held
}

// NewWatch returns a watch that is not held yet.
func (s *Store) NewWatch() *Watch { return &Watch{db: s.database, me: rand.Text()} }

// The note of the watch has its holder, followed by deafMark while that hears no agent.
const (
	deafMark = " deaf"
	heldBy   = `name = 'watch' AND value IN ($1, $1 || '` + deafMark + `')`
	// databaseNow is the time in milliseconds by the clock of PostgreSQL.
	databaseNow = `CAST(EXTRACT(EPOCH FROM clock_timestamp()) * 1000 AS BIGINT)`
)

// Held reports whether this instance holds the watch.
func (w *Watch) Held() bool {
	at := w.renewed.Load()
	return !w.db.postgres || at != nil && within(time.Now(), *at)
}

// Claim takes or renews the watch for a lease, if it can. kept says that no other instance has held it since the last
// call. An instance that hears agents takes it from one that is deaf.
func (w *Watch) Claim(ctx context.Context, deaf bool) (kept bool, err error) {
	if !w.db.postgres {
		return true, nil
	}
	began, value := time.Now(), w.me
	if deaf {
		value += deafMark
	}
	n, err := affected(w.db.write.ExecContext(ctx, `UPDATE notes SET value = $2, at_ms = `+databaseNow+` WHERE `+heldBy, w.me, value))
	if kept = n > 0; !kept && err == nil {
		n, err = affected(w.db.write.ExecContext(ctx, `INSERT INTO notes AS n (name, value, at_ms) VALUES ('watch', $1, `+databaseNow+`)
			ON CONFLICT (name) DO UPDATE SET value = excluded.value, at_ms = excluded.at_ms
			WHERE ABS(excluded.at_ms - n.at_ms) >= $2 OR n.value LIKE $3 AND excluded.value NOT LIKE $3`, value, lease.Milliseconds(), "%"+deafMark))
	}
	if n > 0 {
		w.renewed.Store(&began)
	} else if err == nil {
		w.renewed.Store(nil)
	}
	return kept, explain("claim the watch", err)
}

// Leave lets another instance take the watch at once.
func (w *Watch) Leave(ctx context.Context) {
	if w.renewed.Swap(nil) != nil {
		_, _ = w.db.write.ExecContext(ctx, `DELETE FROM notes WHERE `+heldBy, w.me) // otherwise the lease expires
	}
}

// change runs do in a transaction during which no other instance can take the watch.
func (w *Watch) change(ctx context.Context, what string, do func(tx *sql.Tx) error) error {
	return w.db.change(ctx, what, func(tx *sql.Tx) error {
		if w.db.postgres {
			if n, err := affected(tx.ExecContext(ctx, `UPDATE notes SET at_ms = at_ms WHERE `+heldBy, w.me)); err != nil {
				return err
			} else if n == 0 {
				return ErrNoWatch
			}
		}
		return do(tx)
	})
}

// OfferRates saves the bitrates that this instance has measured, by token, for the holder of the watch.
func (w *Watch) OfferRates(ctx context.Context, rates map[string]int64) error {
	value, err := json.Marshal(rates)
	if err == nil {
		_, err = w.db.write.ExecContext(ctx, `INSERT INTO notes (name, value, at_ms) VALUES ($1, $2, `+databaseNow+`)
			ON CONFLICT (name) DO UPDATE SET value = excluded.value, at_ms = excluded.at_ms`, "bitrates "+w.me, string(value))
	}
	return explain("save bitrates", err)
}

// TakeRates adds to rates what other instances have offered within a lease, and deletes older offers.
func (w *Watch) TakeRates(ctx context.Context, rates map[string]int64) error {
	if !w.db.postgres {
		return nil
	}
	offers, err := list(ctx, w.db.write, text, `WITH old AS (DELETE FROM notes WHERE name LIKE 'bitrates %' AND ABS(`+databaseNow+` - at_ms) >= $1)
		SELECT value FROM notes WHERE name LIKE 'bitrates %' AND ABS(`+databaseNow+` - at_ms) < $1`, lease.Milliseconds())
	for _, offer := range offers {
		var some map[string]int64
		if err := json.Unmarshal([]byte(offer), &some); err != nil {
			return fmt.Errorf("read bitrates: %w", err)
		}
		for token, rate := range some {
			rates[token] = max(rates[token], rate)
		}
	}
	return explain("read bitrates", err)
}
