package store

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/rights"
)

// Route is a broadcast that relays may have to pull from their upstream.
type Route struct {
	Scope, Namespace string
	Stream           string    // the stream's id
	Turns            bool      // the length of a viewer's turn is limited
	Protected        bool      // relays pull it over two routes
	Public           bool      // viewers need no key
	OneViewer        bool      // for each seat, as the stream or its account has asked, or because its seats are limited
	Record, Rewind   bool      // see [Stream]
	RecordSince      time.Time // when Record was last switched on; zero = unknown
	Seats            bool      // their number is limited
	Transcode        bool      // see [Stream]
	Region           string    // see [Stream]
	Restricted       bool      // see [Stream]
	Unconfirmed      bool      // see [Stream]
	PublicSince      time.Time // see [Stream]
	NoHLS            bool      // see [Stream.RefusesHLS]
}

const selectRoutes = `SELECT scope, namespace, id, turn_ms IS NOT NULL, COALESCE(protected, 0) <> 0, public <> 0,
	COALESCE(one_viewer, 0) <> 0 OR (SELECT COALESCE(accounts.one_viewer, 0) FROM accounts WHERE accounts.scope = streams.scope) <> 0,
	COALESCE(recorded, 0) <> 0, COALESCE(rewind, 0) <> 0, recorded_ms, seats, COALESCE(transcoded, 0) <> 0, COALESCE(region, ''),
	COALESCE(hls_access, ''), COALESCE(restricted, 0) <> 0, COALESCE(shared_seats, 0) <> 0, public_ms,
	COALESCE(unconfirmed, 0) <> 0 FROM streams`

func scanRoute(scan func(...any) error) (r Route, err error) {
	var since, seats, publicSince sql.Null[int64]
	var shared bool
	var hlsAccess string
	err = scan(&r.Scope, &r.Namespace, &r.Stream, &r.Turns, &r.Protected, &r.Public, &r.OneViewer, &r.Record, &r.Rewind, &since, &seats, &r.Transcode, &r.Region, &hlsAccess, &r.Restricted, &shared, &publicSince, &r.Unconfirmed)
	r.RecordSince, r.Seats = timeOrZero(since), seats.Valid
	r.NoHLS = Stream{Seats: pointer(seats), Public: r.Public, HLSAccess: hlsAccess}.RefusesHLS(r.OneViewer)
	r.OneViewer, r.PublicSince = rights.OneViewer(r.OneViewer, r.Seats, shared), timeOrZero(publicSince)
	return r, err
}

func compareRoutes(a, b Route) int {
	return cmp.Or(strings.Compare(a.Scope, b.Scope), strings.Compare(a.Namespace, b.Namespace))
}

const (
	// routeChangesKeep is how long a change stays listed. Instances read the list every second.
	routeChangesKeep = time.Minute
	// maxRouteChanges is how many changes are read one by one, and how many are kept apart from the list of all streams.
	maxRouteChanges = 200
)

// changeRoute makes a new revision of the routes, in which at most the stream with a name is new, different or gone. An empty
// scope says that no stream has changed.
func changeRoute(ctx context.Context, tx *sql.Tx, now time.Time, scope, namespace string) error {
	var before, rev int64
	err := tx.QueryRowContext(ctx, `UPDATE revisions SET value = value WHERE name = $1 RETURNING value`, string(routesRevision)).Scan(&before)
	if err != nil {
		return err
	}
	if err := bump(ctx, tx, routesRevision, now); err != nil {
		return err
	}
	err = tx.QueryRowContext(ctx, `INSERT INTO route_changes (after_rev, rev, scope, namespace)
		VALUES ($1, (SELECT value FROM revisions WHERE name = $2), $3, $4)
		ON CONFLICT (after_rev) DO UPDATE SET rev = excluded.rev, scope = excluded.scope, namespace = excluded.namespace RETURNING rev`,
		before, string(routesRevision), scope, namespace).Scan(&rev)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `DELETE FROM route_changes WHERE after_rev < $1 AND rev < $1`, before-routeChangesKeep.Milliseconds()) // revisions follow the clock
	return err
}

// readRoutes brings the routes from the revision last to that of v. It changes no slice of v, and q must see one state of the store.
func (v *Shared) readRoutes(ctx context.Context, q querier, last uint64) error {
	names, complete, err := changedRoutes(ctx, q, last, v.Revisions.Routes)
	if err != nil {
		return err
	}
	if !complete {
		v.RouteEdits = nil
		v.Routes, err = list(ctx, q, scanRoute, selectRoutes)
		slices.SortFunc(v.Routes, compareRoutes)
		return err
	}
	v.RouteEdits = slices.Clone(v.RouteEdits)
	for _, name := range names {
		edit, err := scanRoute(q.QueryRowContext(ctx, selectRoutes+` WHERE scope = $1 AND namespace = $2`, name.Scope, name.Namespace).Scan)
		if errors.Is(err, sql.ErrNoRows) {
			edit = name
		} else if err != nil {
			return err
		}
		if at, found := slices.BinarySearchFunc(v.RouteEdits, edit, compareRoutes); found {
			v.RouteEdits[at] = edit
		} else {
			v.RouteEdits = slices.Insert(v.RouteEdits, at, edit)
		}
	}
	if len(v.RouteEdits) > maxRouteChanges {
		v.Routes, v.RouteEdits = v.EditedRoutes(), nil
	}
	return nil
}

// EditedRoutes returns Routes with RouteEdits applied. The result must not be changed.
func (v *Shared) EditedRoutes() []Route {
	if len(v.RouteEdits) == 0 {
		return v.Routes
	}
	all, rest := make([]Route, 0, len(v.Routes)+len(v.RouteEdits)), v.Routes
	for _, edit := range v.RouteEdits {
		at, found := slices.BinarySearchFunc(rest, edit, compareRoutes)
		all, rest = append(all, rest[:at]...), rest[at:]
		if found {
			rest = rest[1:]
		}
		if edit.Stream != "" {
			all = append(all, edit)
		}
	}
	return append(all, rest...)
}

// changedRoutes returns the scopes and namespaces that have changed between two revisions. complete reports whether every step
// from one to the other is listed.
func changedRoutes(ctx context.Context, q querier, last, current uint64) (names []Route, complete bool, err error) {
	type step struct {
		before, rev uint64
		name        Route
	}
	steps, err := list(ctx, q, func(scan func(...any) error) (s step, err error) {
		err = scan(&s.before, &s.rev, &s.name.Scope, &s.name.Namespace)
		return s, err
	}, `SELECT after_rev, rev, scope, namespace FROM route_changes WHERE after_rev >= $1 ORDER BY after_rev LIMIT $2`, int64(last), maxRouteChanges)
	for _, s := range steps {
		if s.before != last {
			break
		}
		if last = s.rev; s.name.Scope != "" {
			names = append(names, s.name)
		}
	}
	return names, last == current, err
}
