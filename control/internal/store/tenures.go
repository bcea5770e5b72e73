package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"path"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
)

// keepTenures remembers a stream that is about to be deleted, or all of an account if id is "". An account keeps the last
// MaxStreams.
func keepTenures(ctx context.Context, tx *sql.Tx, now time.Time, scope, id string) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO deleted_streams (id, scope, namespace, created_ms, deleted_ms)
		SELECT id, scope, namespace, created_ms, CAST($1 AS BIGINT) FROM streams WHERE scope = $2 AND (id = $3 OR $3 = '') ON CONFLICT (id) DO NOTHING`, toMs(now), scope, id)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM deleted_streams WHERE scope = $1 AND deleted_ms <
		(SELECT deleted_ms FROM deleted_streams WHERE scope = $1 ORDER BY deleted_ms DESC LIMIT 1 OFFSET $2)`, scope, MaxStreams-1)
	return err
}

// keepAccount remembers what the recordings of an account need once it is deleted.
func keepAccount(ctx context.Context, tx *sql.Tx, now time.Time, scope string) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO deleted_accounts (scope, max_recording_bytes, max_recording_age_s, deleted_ms)
		SELECT scope, max_recording_bytes, max_recording_age_s, CAST($1 AS BIGINT) FROM accounts WHERE scope = $2 ON CONFLICT (scope) DO NOTHING`, toMs(now), scope)
	if err != nil {
		return err
	}
	return keepTenures(ctx, tx, now, scope, "")
}

func deletedAccounts(ctx context.Context, q querier) (map[string]Retention, error) {
	all, err := list(ctx, q, func(scan func(...any) error) (a Account, err error) {
		var bytes, age sql.Null[int64]
		err = scan(&a.Scope, &bytes, &age)
		a.Retention = Retention{pointer(bytes), pointer(age)}
		return a, err
	}, `SELECT scope, max_recording_bytes, max_recording_age_s FROM deleted_accounts`)
	if len(all) == 0 {
		return nil, err
	}
	limits := make(map[string]Retention, len(all))
	for _, a := range all {
		limits[a.Scope] = a.Retention
	}
	return limits, err
}

// history returns the streams that an account has or had; nil = the store knows no such account.
func history(ctx context.Context, q querier, scope string, audited []ownership.Tenure) (*ownership.History, error) {
	var known bool
	err := q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM accounts WHERE scope = $1) OR EXISTS (SELECT 1 FROM deleted_accounts WHERE scope = $1)`, scope).Scan(&known)
	if err != nil || !known {
		return nil, err
	}
	all, err := list(ctx, q, func(scan func(...any) error) (t ownership.Tenure, err error) {
		err = scan(&t.Stream, &t.Path, &t.Created, &t.Deleted)
		return t, err
	}, `SELECT id, scope || '/' || namespace, created_ms, 0 FROM streams WHERE scope = $1
		UNION ALL SELECT id, scope || '/' || namespace, created_ms, deleted_ms FROM deleted_streams WHERE scope = $1`, scope)
	h := new(ownership.History)
	for _, t := range append(all, audited...) {
		h.Add(t)
	}
	return h, err
}

// auditedTenures returns the deleted streams that the audit trail tells of, by scope. Releases up to 0.3.0 kept no other trace
// of when they existed.
func auditedTenures(ctx context.Context, q querier) (map[string][]ownership.Tenure, error) {
	type entry struct {
		at                         int64
		call, who, target, details string
	}
	trail, err := list(ctx, q, func(scan func(...any) error) (e entry, err error) {
		err = scan(&e.at, &e.call, &e.who, &e.target, &e.details)
		return e, err
	}, `SELECT at_ms, call, who, target, COALESCE((SELECT name FROM usage_names WHERE id = SUBSTR(target, LENGTH('streams/') + 1)), details)
		FROM changes WHERE call IN ('add-stream', 'remove-stream') ORDER BY id`)
	added, found := make(map[string]entry), make(map[string][]ownership.Tenure)
	for _, e := range trail {
		id := path.Base(e.target)
		if e.call == "add-stream" {
			added[id] = e
			continue
		}
		// If the trail no longer has its creation, the caller tells the account, and the ledger the name.
		scope, stream := e.who, struct{ Namespace string }{e.details}
		if rest, ok := strings.CutPrefix(added[id].target, "accounts/"); ok {
			scope, _, _ = strings.Cut(rest, "/")
		}
		if stream.Namespace != "" || json.Unmarshal([]byte(added[id].details), &stream) == nil {
			found[scope] = append(found[scope], ownership.Tenure{Stream: id, Path: scope + "/" + stream.Namespace, Created: added[id].at, Deleted: e.at})
		}
	}
	return found, err
}
