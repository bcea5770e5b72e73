package store

import (
	"context"
	"database/sql"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// This file closes the links to clips that would come to have more than their issuer has seen.

// closeFollowers closes the clips that grow with a stream's shows. Their issuer could not know what they would come to have, so
// they end whenever access to the stream narrows.
func closeFollowers(ctx context.Context, tx *sql.Tx, now time.Time, stream string) error {
	return closeTokens(ctx, tx, now, `stream = $2 AND shows = $3`, stream, Follows)
}

// UntilReturn returns [Token.Shows] for a clip that reaches to the end of a recording or timeline that has ended. It is closed if the
// publisher returns, since it would grow.
func UntilReturn(id string) string { return untilReturn + id }

const untilReturn = "until the return of "

// closeOutgrown closes the clips whose end moves because runs of a report have returned. Call it before they are saved.
func (s Inventory) closeOutgrown(ctx context.Context, tx *sql.Tx, now time.Time, archive string, runs []apitypes.ReportedRun) (closed int64, err error) {
	among, arg := s.db.among("r.id", runIDs(slices.DeleteFunc(slices.Clone(runs), func(run apitypes.ReportedRun) bool { return !run.Live })))
	returned, err := list(ctx, tx, func(scan func(...any) error) (ids [3]string, err error) {
		err = scan(&ids[0], &ids[1], &ids[2])
		return ids, err
	}, `SELECT owner, r.id, COALESCE(p.timeline, '') FROM recordings AS r LEFT JOIN timeline_parts AS p ON p.recording = r.id AND p.archive = r.archive
		WHERE `+among+` AND r.archive = $2 AND live = 0`, arg, archive)
	if err != nil {
		return 0, err
	}
	for _, ids := range returned {
		n, err := refuse(ctx, tx, now, `stream = $2 AND shows IN ($3, $4)`, ids[0], UntilReturn(ids[1]), UntilReturn(ids[2]))
		if err != nil {
			return 0, err
		}
		closed += n
	}
	return closed, nil
}
