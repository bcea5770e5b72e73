package store

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
)

// maxCheckpoints bounds the open sessions of one run of a relay. More are counted when they end.
const maxCheckpoints = 500_000

// checkpoints are those of one run of a relay, by the ids of its sessions. They share a row, because a row for each
// session would cost a write for each session every few seconds.
type checkpoints map[string]ledger.Reading

// encode returns a line for each session, with its four numbers and its quoted id; and the time of the newest.
func (c checkpoints) encode() (lines string, newest int64) {
	b := make([]byte, 0, 64*len(c))
	for id, r := range c {
		for _, n := range [...]int64{r.At, r.Millis, r.Sent, r.Received} {
			b = append(strconv.AppendInt(b, n, 10), ' ')
		}
		b = append(strconv.AppendQuote(b, id), '\n')
		newest = max(newest, r.At)
	}
	return string(b), newest
}

func decodeCheckpoints(lines string) (c checkpoints, err error) {
	c = make(checkpoints, strings.Count(lines, "\n"))
	for line := range strings.Lines(lines) {
		var r ledger.Reading
		for _, n := range [...]*int64{&r.At, &r.Millis, &r.Sent, &r.Received} {
			var number string
			number, line, _ = strings.Cut(line, " ")
			if *n, err = strconv.ParseInt(number, 10, 64); err != nil {
				return nil, fmt.Errorf("damaged checkpoint: %w", err)
			}
		}
		id, err := strconv.Unquote(strings.TrimSuffix(line, "\n"))
		if err != nil {
			return nil, fmt.Errorf("damaged checkpoint: %w", err)
		}
		c[id] = r
	}
	return c, nil
}

// readCheckpoints returns the checkpoints of the runs that sessions belong to, by run. None is nil.
func (l Ledger) readCheckpoints(ctx context.Context, tx *sql.Tx, sessions []ledger.Session) (map[string]checkpoints, error) {
	all := make(map[string]checkpoints)
	var runs []string
	for _, s := range sessions {
		if run := s.Run(); all[run] == nil {
			all[run], runs = checkpoints{}, append(runs, run)
		}
	}
	among, arg := l.db.among("run", runs)
	_, err := list(ctx, tx, func(scan func(...any) error) (run string, err error) {
		var lines string
		if err = scan(&run, &lines); err == nil {
			all[run], err = decodeCheckpoints(lines)
		}
		return run, err
	}, `SELECT run, sessions FROM usage_checkpoints WHERE `+among, arg)
	return all, err
}

func (l Ledger) writeCheckpoints(ctx context.Context, tx *sql.Tx, all map[string]checkpoints) error {
	var rows [][]any
	var empty []string
	for run, c := range all {
		if len(c) == 0 {
			empty = append(empty, run)
			continue
		}
		lines, newest := c.encode()
		rows = append(rows, []any{run, newest, lines})
	}
	among, arg := l.db.among("run", empty)
	if _, err := tx.ExecContext(ctx, `DELETE FROM usage_checkpoints WHERE `+among, arg); err != nil {
		return err
	}
	return l.db.insertAll(ctx, tx, `usage_checkpoints (run, newest_ms, sessions)`,
		`ON CONFLICT (run) DO UPDATE SET newest_ms = excluded.newest_ms, sessions = excluded.sessions`, rows)
}
