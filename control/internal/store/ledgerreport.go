package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// view runs do on one state of the data.
func (l Ledger) view(ctx context.Context, what string, do func(tx *sql.Tx) error) error {
	tx, err := l.db.read.BeginTx(ctx, l.db.snapshot())
	if err != nil {
		return explain(what, err)
	}
	defer func() { _ = tx.Rollback() }() // it has changed nothing
	return explain(what, do(tx))
}

// streamOfRecord is [StreamOfToken] in SQL.
var streamOfRecord = fmt.Sprintf(`CASE WHEN SUBSTR(token_id, %d, 1) = '.' THEN 'st_' || SUBSTR(token_id, 1, %d) ELSE '' END`, tokenid.StreamLength+1, tokenid.StreamLength)

// source is a table that usage is read from.
type source struct{ rows, at, stream, region, sessions string }

var wholeRecords = source{`usage_records WHERE counted IS NULL`, `ended_ms`, streamOfRecord, `COALESCE(region, '')`, `COUNT(*)`}

func sumsOf(grain ledger.Grain) source {
	return source{fmt.Sprintf(`usage_sums WHERE grain = %d`, grain), `start_ms`, `stream`, `region`, `SUM(sessions)`}
}

// within returns the FROM clause for the rows of a query in [from, to).
func (s source) within(q ledger.Query, from, to int64) (clause string, args []any) {
	clause, args = fmt.Sprintf(` FROM %s AND %s >= $1 AND %[2]s < $2`, s.rows, s.at), []any{from, to}
	if !q.All {
		clause, args = clause+` AND scope = $3`, append(args, q.Scope)
	}
	return clause, args
}

// addTo adds the usage in [from, to) to sums. ErrTooMany: that makes more than limit.
func (s source) addTo(ctx context.Context, tx *sql.Tx, sums ledger.Book, q ledger.Query, from, to int64, limit int) error {
	stream, region, start, groups := `''`, `''`, `0`, `1, 5`
	if q.Streams {
		stream, groups = s.stream, groups+`, 2`
	}
	if q.Regions {
		region, groups = s.region, groups+`, 3`
	}
	if q.Period != 0 {
		start, groups = fmt.Sprintf(`%s / %d * %[2]d`, s.at, q.Period), groups+`, 4`
	}
	clause, args := s.within(q, from, to)
	_, err := list(ctx, tx, func(scan func(...any) error) (_ struct{}, err error) {
		var r ledger.Row
		err = scan(&r.Scope, &r.Stream, &r.Region, &r.Start, &r.Kind, &r.Sessions, &r.Millis, &r.Sent, &r.Received)
		if sums[r.Entry] = sums[r.Entry].Plus(r.Counts); len(sums) > limit {
			err = ErrTooMany
		}
		return struct{}{}, err
	}, `SELECT scope, `+stream+`, `+region+`, `+start+`, kind, CAST(`+s.sessions+` AS BIGINT),
		CAST(SUM(duration_ms) AS BIGINT), CAST(SUM(sent_bytes) AS BIGINT), CAST(SUM(received_bytes) AS BIGINT)`+clause+` GROUP BY `+groups, args...)
	return err
}

// Report adds up usage. ErrTooMany: it has more than limit rows.
func (l Ledger) Report(ctx context.Context, now time.Time, q ledger.Query, limit int) (r ledger.Report, err error) {
	leave, err := l.db.reportLines.await(ctx, 1, l.db.reports)
	if err != nil {
		return r, explain("add up usage", err)
	}
	defer leave()
	err = l.view(ctx, "add up usage", func(tx *sql.Tx) error {
		hours, err := readMark(ctx, tx, hoursFrom)
		if err != nil {
			return err
		}
		folded, err := readMark(ctx, tx, foldedUntil)
		if err != nil {
			return err
		}
		plan := ledger.PlanOf(q, now, hours.V)
		r = ledger.Report{From: plan.From, To: plan.To, HoursFrom: hours.V}
		sums := make(ledger.Book)
		for _, span := range ledger.WithUnfolded(plan.Spans, folded.V) {
			if err := sumsOf(span.Grain).addTo(ctx, tx, sums, q, span.From, span.To, limit); err != nil {
				return err
			}
		}
		if err := wholeRecords.addTo(ctx, tx, sums, q, toMs(q.From), toMs(q.To), limit); err != nil {
			return err
		}
		r.Rows = sums.Rows()
		for _, edge := range plan.Edges {
			clause, args := sumsOf(edge.Grain).within(q, edge.From, edge.To)
			var used bool
			if err := tx.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1`+clause+`)`, args...).Scan(&used); err != nil {
				return err
			}
			r.Rounded = r.Rounded || used
		}
		r.KeptFrom, err = keptFrom(ctx, tx)
		return err
	})
	return r, err
}

// keptFrom returns the day of the oldest usage; 0 = there is none.
func keptFrom(ctx context.Context, tx *sql.Tx) (int64, error) {
	oldest := int64(math.MaxInt64)
	for _, s := range []source{sumsOf(ledger.DailyAccount), sumsOf(ledger.Hourly), wholeRecords} {
		var at int64
		err := tx.QueryRowContext(ctx, `SELECT `+s.at+` FROM `+s.rows+` ORDER BY 1 LIMIT 1`).Scan(&at)
		if err == nil {
			oldest = min(oldest, ledger.Floor(at, ledger.Day))
		} else if !errors.Is(err, sql.ErrNoRows) {
			return 0, err
		}
	}
	if oldest == math.MaxInt64 {
		return 0, nil
	}
	return oldest, nil
}

// MonthBytes returns what has been sent to the viewers of accounts in the calendar month of now, by scope.
func (l Ledger) MonthBytes(ctx context.Context, now time.Time, scopes ...string) (map[string]int64, error) {
	sent := make(map[string]int64, len(scopes))
	among, arg := l.db.among("scope", scopes)
	return sent, l.view(ctx, "add up usage", func(tx *sql.Tx) error {
		folded, err := readMark(ctx, tx, foldedUntil)
		if err != nil {
			return err
		}
		month := toMs(ledger.Month(now))
		for s, from := range map[source]int64{sumsOf(ledger.DailyAccount): month, sumsOf(ledger.Hourly): max(month, folded.V), wholeRecords: month} {
			_, err := list(ctx, tx, func(scan func(...any) error) (scope string, err error) {
				var n int64
				err = scan(&scope, &n)
				sent[scope] += n
				return scope, err
			}, `SELECT scope, CAST(SUM(sent_bytes) AS BIGINT) FROM `+s.rows+` AND `+among+` AND `+s.at+` >= $2 AND kind = 'viewer' GROUP BY scope`,
				arg, from)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Links returns what links carried on the days that begin in [from, to). ErrTooMany: there are more than limit rows.
func (l Ledger) Links(ctx context.Context, from, to time.Time, limit int) ([]ledger.LinkDay, error) {
	all, err := list(ctx, l.db.read, func(scan func(...any) error) (d ledger.LinkDay, err error) {
		err = scan(&d.Day, &d.Node, &d.Peer, &d.Scope, &d.Sent, &d.Received)
		return d, err
	}, `SELECT start_ms, node, peer, scope, sent_bytes, received_bytes FROM link_sums WHERE start_ms >= $1 AND start_ms < $2
		ORDER BY start_ms, node, peer, scope LIMIT $3`, toMs(from), toMs(to), limit+1)
	if len(all) > limit {
		all, err = nil, ErrTooMany
	}
	return all, explain("read usage of links", err)
}

// Names returns the names of accounts and streams by scope or id, also of deleted ones that had usage. An id that the
// store has never seen is missing.
func (l Ledger) Names(ctx context.Context, ids []string) (map[string]string, error) {
	names := make(map[string]string, len(ids))
	return names, l.view(ctx, "read names", func(tx *sql.Tx) error {
		for _, from := range [][3]string{{"usage_names", "id", "name"}, {"accounts", "scope", "name"}, {"streams", "id", "namespace"}} {
			among, arg := l.db.among(from[1], ids)
			_, err := list(ctx, tx, func(scan func(...any) error) (id string, err error) {
				var name string
				err = scan(&id, &name)
				names[id] = name
				return id, err
			}, `SELECT `+from[1]+`, `+from[2]+` FROM `+from[0]+` WHERE `+among, arg)
			if err != nil {
				return err
			}
		}
		return nil
	})
}
