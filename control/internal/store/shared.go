package store

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// Revisions count the changes of what agents are told. They follow the clock, so they increase even when an older
// backup is restored.
type Revisions struct {
	Scope      uint64 // accounts, signing keys, closed token ids, members and their prices
	Routes     uint64 // streams
	Cordons    uint64
	Recordings uint64 // who reaches which of them; Scope changes with it
}

type revision string

const (
	scopeRevision      revision = "scope"
	routesRevision     revision = "routes"
	cordonsRevision    revision = "cordons"
	recordingsRevision revision = "recordings"
)

// Shared is what all instances tell agents, as of its revisions.
type Shared struct {
	Revisions Revisions
	Keys      []SigningKey         // oldest first
	Scopes    []string             // of all accounts that are not suspended
	Suspended []string             // scopes, in order
	Limited   map[string]Limits    // of accounts whose viewers are limited, by scope
	Closed    []Closed             // ids of tokens that are refused before they expire
	Routes    []Route              // by scope and namespace
	Cordons   []string             // nodes
	Names     map[string]string    // of accounts that have one, by scope
	Retention map[string]Retention // of accounts that have their own, by scope; nil = none has
	Deleted   map[string]Retention // the same of all deleted accounts
	Handovers []ownership.Handover
	Members   []Member  // in the order in which they joined
	Restored  time.Time // from a backup; zero = never
	// Unconfirmed: keys and tokens may have been withdrawn since that backup, so none counts.
	Unconfirmed bool

	// RouteEdits are the streams that have changed since Routes was made, in the same order. One without an id is deleted.
	RouteEdits []Route

	Restrictions      []Restriction
	Aired             []Aired
	MemberReplays     []MemberReplay
	Sending           map[string]apitypes.SendLimits // of accounts that have their own, by scope; nil = none has
	OneViewerAccounts map[string]bool                // the scopes of accounts that have asked for one viewer on each seat; nil = there is none
	OneViewerSeats    map[string]bool                // the same with those whose seats are for one because their number is limited
}

// Closed is a token that must not be accepted any more.
type Closed struct {
	ID, Scope string
	Expires   time.Time
	Issued    time.Time // of its last renewal; zero = its viewer is anonymous
	Since     time.Time // if it stands for [UnknownTokens], those from then up to Issued; zero = all up to Issued
}

// Revisions returns the current revisions with one small query.
func (s *Store) Revisions(ctx context.Context) (Revisions, error) {
	r, err := revisions(ctx, s.read)
	return r, explain("read revisions", err)
}

func revisions(ctx context.Context, q querier) (r Revisions, err error) {
	rows, err := q.QueryContext(ctx, `SELECT name, value FROM revisions`)
	if err != nil {
		return r, err
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		var value uint64
		if err := rows.Scan(&name, &value); err != nil {
			return r, err
		}
		switch revision(name) {
		case scopeRevision:
			r.Scope = value
		case routesRevision:
			r.Routes = value
		case cordonsRevision:
			r.Cordons = value
		case recordingsRevision:
			r.Recordings = value
		}
	}
	return r, rows.Err()
}

// bump makes other instances read again what has changed.
func bump(ctx context.Context, q querier, which revision, now time.Time) error {
	return changed(q.ExecContext(ctx, `UPDATE revisions SET value = CASE WHEN value >= $1 THEN value + 1 ELSE $1 END WHERE name = $2`,
		toMs(now), string(which)))
}

// Shared reads everything that agents are told, in one snapshot.
func (s *Store) Shared(ctx context.Context) (Shared, error) {
	v, err := s.SharedSince(ctx, Shared{})
	slices.SortFunc(v.Closed, func(a, b Closed) int { return cmp.Compare(a.ID, b.ID) })
	return v, err
}

// SharedSince is Shared for a caller that has an earlier result. The parts whose revision is the same are taken from it.
// Closed has the tokens that expire last first.
func (s *Store) SharedSince(ctx context.Context, last Shared) (Shared, error) {
	v, err := s.SharedWithEdits(ctx, last)
	v.Routes, v.RouteEdits = v.EditedRoutes(), nil
	return v, err
}

// SharedWithEdits is SharedSince that leaves recent changes of streams in RouteEdits, so that its cost does not grow with the
// number of streams.
func (s *Store) SharedWithEdits(ctx context.Context, last Shared) (Shared, error) {
	tx, err := s.read.BeginTx(ctx, s.snapshot())
	if err != nil {
		return Shared{}, explain("read what is shared", err)
	}
	defer func() { _ = tx.Rollback() }() // it has only read
	v := last
	v.Revisions, err = revisions(ctx, tx)
	if err == nil && v.Revisions.Scope != last.Revisions.Scope {
		err = v.readScopes(ctx, tx, last)
	}
	if err == nil && (v.Revisions.Recordings != last.Revisions.Recordings || !v.Restored.Equal(last.Restored)) {
		v.Restrictions, err = s.restrictions(ctx, tx)
		if err == nil {
			v.Aired, err = listAired(ctx, tx)
		}
	}
	if err == nil && v.Revisions.Routes != last.Revisions.Routes {
		err = v.readRoutes(ctx, tx, last.Revisions.Routes)
		if err == nil {
			v.Handovers, err = handovers(ctx, tx)
		}
	}
	if err == nil {
		v.Cordons, err = list(ctx, tx, text, `SELECT node FROM cordons ORDER BY node`)
	}
	return v, explain("read what is shared", err)
}

// readScopes reads what belongs to the revision of the scopes.
func (v *Shared) readScopes(ctx context.Context, q querier, last Shared) (err error) {
	if v.Keys, err = signingKeys(ctx, q); err != nil {
		return err
	}
	var restored sql.Null[int64]
	if err := q.QueryRowContext(ctx, `SELECT MAX(value) * 1000, `+isUnconfirmed+` FROM revisions WHERE name = 'restored'`).Scan(&restored, &v.Unconfirmed); err != nil {
		return err
	}
	v.Restored = timeOrZero(restored)
	if !v.Restored.Equal(last.Restored) || v.Revisions.Scope < last.Revisions.Scope {
		last.Closed = nil // the store has been replaced
	}
	if v.Closed, err = closedSince(ctx, q, last.Closed, last.Revisions.Scope); err != nil {
		return err
	}
	if v.Deleted, err = deletedAccounts(ctx, q); err != nil {
		return err
	}
	if v.Members, err = members(ctx, q); err != nil {
		return err
	}
	v.MemberReplays, err = memberReplays(ctx, q)
	if err != nil {
		return err
	}
	v.Scopes, v.Suspended = nil, nil
	return v.readAccounts(ctx, q)
}

// readAccounts reads what is shared about accounts.
func (v *Shared) readAccounts(ctx context.Context, q querier) error {
	all, err := list(ctx, q, scanAccount, `SELECT `+accountColumns+` FROM accounts ORDER BY scope`)
	v.Limited, v.Names = make(map[string]Limits), make(map[string]string)
	v.Retention, v.Sending, v.OneViewerAccounts, v.OneViewerSeats = nil, nil, nil, nil
	for _, a := range all {
		if a.Name != "" {
			v.Names[a.Scope] = a.Name
		}
		if a.Suspended == nil {
			v.Scopes = append(v.Scopes, a.Scope)
		} else {
			v.Suspended = append(v.Suspended, a.Scope)
		}
		if a.Viewers != nil || a.MonthBytes != nil {
			v.Limited[a.Scope] = a.Limits
		}
		if a.Retention != (Retention{}) {
			put(&v.Retention, a.Scope, a.Retention)
		}
		if a.Sending != (apitypes.SendLimits{}) {
			put(&v.Sending, a.Scope, a.Sending)
		}
		if a.OneViewer {
			put(&v.OneViewerAccounts, a.Scope, true)
		}
		if rights.OneViewer(a.OneViewer, a.Viewers != nil, a.SharedSeats) {
			put(&v.OneViewerSeats, a.Scope, true)
		}
	}
	slices.Sort(v.Suspended) // PostgreSQL may order text by other rules
	return err
}

// put sets a key of a map that may be nil.
func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = make(map[string]V)
	}
	(*m)[key] = value
}

// snapshot begins a transaction that sees one state of the data, as those of SQLite always do.
func (s *database) snapshot() *sql.TxOptions {
	if !s.postgres {
		return nil
	}
	return &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true}
}

func scanClosed(scan func(...any) error) (c Closed, err error) {
	var expires int64
	var issued, since sql.Null[int64]
	err = scan(&c.ID, &c.Scope, &expires, &issued, &since)
	c.Expires, c.Issued, c.Since = fromMs(expires), timeOrZero(issued), timeOrZero(since)
	return c, err
}

// Cordon sets whether a node is closed to new viewers.
func (s *Store) Cordon(ctx context.Context, now time.Time, node string, on bool) error {
	return s.change(ctx, fmt.Sprintf("cordon %s", node), func(tx *sql.Tx) error {
		var err error
		if on {
			_, err = tx.ExecContext(ctx, `INSERT INTO cordons (node, since_ms) VALUES ($1, $2) ON CONFLICT (node) DO NOTHING`, node, toMs(now))
		} else {
			_, err = tx.ExecContext(ctx, `DELETE FROM cordons WHERE node = $1`, node)
		}
		if err != nil {
			return err
		}
		return bump(ctx, tx, cordonsRevision, now)
	})
}
