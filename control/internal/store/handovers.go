package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// archiveWait is how long a handover waits for an archive that has stopped reporting, unless that has recordings of the name.
const archiveWait = 24 * time.Hour

// below returns the SQL condition that one path is another, or lies below it.
func below(path, parent string) string {
	return `SUBSTR(` + path + ` || '/', 1, LENGTH(` + parent + `) + 1) = ` + parent + ` || '/'`
}

// sharesNames reports whether the tokens of a new stream would cover what is another's, or the reverse.
func (s *database) sharesNames(ctx context.Context, q querier, scope, namespace string) (shares bool, err error) {
	atOrAbove, names := s.among("namespace", slices.Collect(rights.Upward(namespace)))
	name := `namespace`
	if s.postgres {
		name += ` COLLATE "C"`
	}
	// "0" follows "/", so the names below one are a range of an index.
	related := func(table string) string {
		return `EXISTS (SELECT 1 FROM ` + table + ` WHERE ` + atOrAbove + ` AND scope = $2) OR
			EXISTS (SELECT 1 FROM ` + table + ` WHERE scope = $2 AND ` + name + ` > $3 AND ` + name + ` < $4)`
	}
	err = q.QueryRowContext(ctx, `SELECT `+related("streams")+` OR `+related("handovers")+`
		OR EXISTS (SELECT 1 FROM recordings WHERE owner = $2 AND `+below("broadcast", `CAST($5 AS TEXT)`)+`)`,
		names, scope, namespace+"/", namespace+"0", scope+"/"+namespace).Scan(&shares)
	return shares, err
}

// reissue gives the scope file and the streams new revisions. scope and namespace are as for changeRoute.
func reissue(ctx context.Context, tx *sql.Tx, now time.Time, scope, namespace string) error {
	if err := bump(ctx, tx, scopeRevision, now); err != nil {
		return err
	}
	return changeRoute(ctx, tx, now, scope, namespace)
}

// handOver notes that a name has another owner.
func handOver(ctx context.Context, tx *sql.Tx, now time.Time, scope, namespace string) error {
	if err := reissue(ctx, tx, now, scope, namespace); err != nil {
		return err
	}
	r, err := revisions(ctx, tx)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO handovers (scope, namespace, at_ms, scope_rev, routes_rev, pending) VALUES ($1, $2, $3, $4, $5, 1)
		ON CONFLICT (scope, namespace) DO UPDATE SET at_ms = excluded.at_ms, scope_rev = excluded.scope_rev, routes_rev = excluded.routes_rev, pending = 1, ends_ms = NULL`,
		scope, namespace, toMs(now), int64(r.Scope), int64(r.Routes))
	return err
}

func handovers(ctx context.Context, q querier) ([]ownership.Handover, error) {
	return list(ctx, q, func(scan func(...any) error) (h ownership.Handover, err error) {
		var at int64
		err = scan(&h.Scope, &h.Namespace, &at, &h.Pending, &h.Rev, &h.ClosedRev)
		h.At = fromMs(at)
		return h, err
	}, `SELECT scope, namespace, at_ms, pending <> 0, scope_rev, closed_rev FROM handovers`)
}

// Reissue makes agents and archives fetch their documents again.
func (s Inventory) Reissue(ctx context.Context, now time.Time) error {
	return s.db.change(ctx, "reissue the scope file", func(tx *sql.Tx) error { return reissue(ctx, tx, now, "", "") })
}

// SettleHandovers advances the handovers that relays know of, and ends those that archives know of too. scopeRev is the oldest
// scope file that a relay has. It writes only if there are any.
func (s Inventory) SettleHandovers(ctx context.Context, now time.Time, scopeRev uint64) error {
	recorded := `SELECT 1 FROM recordings WHERE scope = handovers.scope AND ` + below("broadcast", `handovers.scope || '/' || handovers.namespace`)
	const relaysKnow = ` WHERE pending = 1 AND at_ms NOT BETWEEN $1 AND $2 AND scope_rev <= $3`
	archivesKnow := ` WHERE pending = 0 AND ends_ms IS NULL AND NOT EXISTS
		(SELECT 1 FROM archives WHERE applied < handovers.routes_rev AND (seen_ms > $1 OR EXISTS (` + recorded + ` AND archive = archives.id)))`
	// Caches can have recordings of the former owner only if there are any, or some were deleted just now.
	setEnd := fmt.Sprintf(`UPDATE handovers SET ends_ms = CASE WHEN EXISTS (%s AND began_ms <= handovers.at_ms)
		OR EXISTS (SELECT 1 FROM deletion_orders WHERE at_ms > handovers.at_ms - %d) THEN %d ELSE 0 END`,
		recorded, ownership.StaleRoute.Milliseconds(), toMs(now.Add(ownership.StaleRoute)))
	latest := toMs(now.Add(maxAhead))
	return errors.Join(
		s.advance(ctx, now, `UPDATE handovers SET pending = 0`, relaysKnow, toMs(now.Add(-ownership.Settle)), latest, int64(min(scopeRev, math.MaxInt64))),
		s.advance(ctx, now, setEnd, archivesKnow, toMs(now.Add(-archiveWait))),
		s.advance(ctx, now, `DELETE FROM handovers`, ` WHERE ends_ms NOT BETWEEN $1 AND $2`, toMs(now), latest),
	)
}

// advance runs a statement on the handovers that meet a condition, if there are any.
func (s Inventory) advance(ctx context.Context, now time.Time, statement, where string, args ...any) error {
	var due bool
	if err := s.db.read.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM handovers`+where+`)`, args...).Scan(&due); err != nil || !due {
		return explain("settle handovers", err)
	}
	return s.db.change(ctx, "settle handovers", func(tx *sql.Tx) error {
		if err := reissue(ctx, tx, now, "", ""); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, statement+where, args...)
		return err
	})
}
