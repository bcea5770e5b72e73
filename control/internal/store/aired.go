package store

import (
	"context"
	"database/sql"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// Aired is a recording that a ticket may reach, as a part of one show.
type Aired struct {
	Scope, Stream string
	Rewind        bool   // of the stream
	Show          string // id of the timeline; "" = the run has yet to join one
	Named         bool   // a ticket names the show
	Recording     string // its id; "" = Show is [tokenid.AllShows]
	Live          bool
	Last          time.Time // of its last frame in that show
}

// unheardArchives have not reported since the store was restored, so what they were recording then may have ended long ago.
const unheardArchives = `SELECT id FROM archives WHERE seen_ms < (SELECT 1000 * value FROM revisions WHERE name = 'restored')`

// selectAired finds the shows that are live, that were live since the oldest ticket of their stream was issued, or that a ticket
// names. It returns their runs, each with all shows that it is a part of. Its cost does not grow with the older recordings.
const selectAired = `WITH reached (id) AS (
		SELECT id FROM recordings WHERE live = 1
		UNION SELECT id FROM (SELECT stream, MIN(since_ms) AS since FROM tokens WHERE since_ms IS NOT NULL GROUP BY stream) AS tickets
			JOIN recordings ON owner = tickets.stream AND last_ms >= tickets.since
	), granted (stream, shows) AS (
		SELECT DISTINCT stream, shows FROM tokens WHERE shows IS NOT NULL AND since_ms + 0 > 0
	), runs (id) AS (
		SELECT id FROM reached
		UNION SELECT recording FROM timeline_parts WHERE timeline IN (
			SELECT timeline FROM timeline_parts WHERE recording IN (SELECT id FROM reached) UNION SELECT shows FROM granted)
	)
	SELECT streams.scope, streams.id, COALESCE(rewind, 0) <> 0, COALESCE(p.timeline, ''), (streams.id, COALESCE(p.timeline, '')) IN (SELECT * FROM granted),
		r.id, r.live <> 0 AND COALESCE(p.open, 1) <> 0 AND r.archive NOT IN (` + unheardArchives + `),
		COALESCE(p.last_ms, r.last_ms)
	FROM recordings AS r JOIN streams ON streams.id = r.owner LEFT JOIN timeline_parts AS p ON p.recording = r.id AND p.archive = r.archive
	WHERE r.id IN (SELECT id FROM runs) AND ` + notStale + ` AND (rewind <> 0 OR streams.id IN (SELECT stream FROM granted))
	UNION ALL SELECT scope, id, COALESCE(rewind, 0) <> 0, shows, 1 = 1, '', 1 = 0, 0 FROM granted JOIN streams ON id = stream
	WHERE shows = '` + tokenid.AllShows + `'`

func listAired(ctx context.Context, q querier) ([]Aired, error) {
	return list(ctx, q, func(scan func(...any) error) (a Aired, err error) {
		var last int64
		err = scan(&a.Scope, &a.Stream, &a.Rewind, &a.Show, &a.Named, &a.Recording, &a.Live, &last)
		a.Last = fromMs(last)
		return a, err
	}, selectAired)
}

// listShowsFor has the shows listed that a new ticket reaches beyond the settings of its stream, unless another has done that.
func listShowsFor(ctx context.Context, tx *sql.Tx, t Token) error {
	if t.Shows == "" {
		return nil
	}
	var listed bool
	err := tx.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM tokens WHERE stream = $1 AND shows = $2 AND id <> $3)`, t.Stream, t.Shows, t.ID).Scan(&listed)
	if err != nil || listed {
		return err
	}
	return reviseAccess(ctx, tx, t.Issued)
}

// changesAccess reports whether a run that viewers may rewind has begun, ended or joined a show. Call it before the runs are saved.
func (s Inventory) changesAccess(ctx context.Context, tx *sql.Tx, archive string, runs []apitypes.ReportedRun) (bool, error) {
	var owners []string
	for _, run := range runs {
		owners = append(owners, run.Owner.ID)
	}
	among, arg := s.db.among("id", owners)
	rewound, err := list(ctx, tx, text, `SELECT id FROM streams WHERE `+among+`
		AND (rewind <> 0 OR EXISTS (SELECT 1 FROM tokens WHERE stream = streams.id AND shows IS NOT NULL AND since_ms + 0 > 0))`, arg)
	if err != nil || len(rewound) == 0 {
		return false, err
	}
	type state struct {
		live  bool
		shows int
	}
	before := make(map[string]state)
	among, arg = s.db.among("id", runIDs(runs))
	_, err = list(ctx, tx, func(scan func(...any) error) (id string, err error) {
		var was state
		err = scan(&id, &was.live, &was.shows)
		before[id] = was
		return id, err
	}, `SELECT id, live <> 0, (SELECT COUNT(*) FROM timeline_parts AS p WHERE p.recording = id AND p.archive = $2 AND p.name <> '')
		FROM recordings WHERE `+among+` AND archive = $2`, arg, archive)
	return slices.ContainsFunc(runs, func(run apitypes.ReportedRun) bool {
		was, known := before[run.ID]
		return slices.Contains(rewound, run.Owner.ID) && (!known || was != state{run.Live, len(run.Timelines)})
	}), err
}
