package store

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// tables are in an order in which they can be filled.
var tables = []string{
	"revisions", "signing_keys", "accounts", "account_keys", "streams", "stream_keys", "seats", "waiting", "tokens", "closed", "cordons", "alerts", "usage_records", "changes",
	"usage_sums", "link_sums", "usage_checkpoints", "usage_names", "stream_status", "stream_history",
	"webhooks", "webhook_events", "limit_notices",
	"deleted_streams", "deleted_accounts", "handovers", "archives", "recordings", "deletion_orders", "services",
	"private_periods", "recording_choices",
	"members", // without their tickets, which a restore would make valid again
	"region_prices", "receipts", "timelines", "timeline_parts",
	"price_changes", "withdrawals",
}

// since names the schema that brought a table, for those that the first one lacks.
var since = map[string]int64{
	"stream_keys": 7, "account_keys": 8, "changes": 9, "usage_sums": 11, "link_sums": 11, "usage_checkpoints": 11, "usage_names": 11,
	"stream_status": 15, "stream_history": 15, "webhooks": 16, "webhook_events": 16, "limit_notices": 16,
	"deleted_streams": 18, "deleted_accounts": 18, "handovers": 18, "archives": 18, "recordings": 18, "deletion_orders": 18,
	"services":        19,
	"members":         20,
	"private_periods": 27, "recording_choices": 27,
	"region_prices": 29, "receipts": 30, "timelines": 32, "timeline_parts": 32,
	"price_changes": 36, "withdrawals": 39,
}

// tablesOf returns the tables of a schema.
func tablesOf(schema int64) []string {
	return slices.DeleteFunc(slices.Clone(tables), func(table string) bool { return since[table] > schema })
}

// derived lists columns that are not in a backup, because they follow from other rows, are soon set again or only save work.
var derived = map[string]string{"accounts": "stream_count", "streams": "taken", "seats": "counted", "waiting": "slow", "closed": "after_rev"}

// header is the first line of a backup.
type header struct {
	Moqmesh string    `json:"moqmesh"`
	Schema  int64     `json:"schema"`
	At      time.Time `json:"at"`
}

// line is a row in a backup, or its end.
type line struct {
	Table string         `json:"table,omitempty"`
	Row   map[string]any `json:"row,omitempty"`
	End   *int64         `json:"end,omitempty"` // number of rows
}

const backupName = "control store backup"

// ErrNotEmpty means that the store holds data.
var ErrNotEmpty = errors.New("the store is not empty")

// Backup writes a consistent copy of everything as lines of JSON, which can be restored into either database. The store
// stays in use. The backup contains the signing keys.
func (s *database) Backup(ctx context.Context, now time.Time, to io.Writer) error {
	schema, err := s.Schema(ctx)
	if err != nil {
		return err
	}
	if schema == 0 {
		return errors.New("back up store: there is nothing in it")
	}
	tx, err := s.read.BeginTx(ctx, s.snapshot())
	if err != nil {
		return explain("back up store", err)
	}
	defer tx.Rollback()
	if err := s.noIdleTimeout(ctx, tx); err != nil {
		return explain("back up store", err)
	}
	if err := json.NewEncoder(to).Encode(header{backupName, schema, now.UTC()}); err != nil {
		return explain("write backup", err)
	}
	return dumpAll(ctx, tx, tablesOf(schema), to)
}

// dumpAll writes the rows of some tables, and the line that ends them.
func dumpAll(ctx context.Context, tx *sql.Tx, tables []string, to io.Writer) error {
	w := bufio.NewWriter(to)
	out := json.NewEncoder(w)
	var rows int64
	for _, table := range tables {
		n, err := dump(ctx, tx, table, out)
		if err != nil {
			return explain("back up "+table, err)
		}
		rows += n
	}
	if err := out.Encode(line{End: &rows}); err != nil {
		return explain("write backup", err)
	}
	return explain("write backup", w.Flush())
}

func dump(ctx context.Context, tx *sql.Tx, table string, out *json.Encoder) (n int64, err error) {
	rows, err := tx.QueryContext(ctx, `SELECT * FROM `+table)
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil {
		return 0, err
	}
	values, targets := make([]any, len(names)), make([]any, len(names))
	for i := range values {
		targets[i] = &values[i]
	}
	for ; rows.Next(); n++ {
		if err := rows.Scan(targets...); err != nil {
			return n, err
		}
		row := make(map[string]any, len(names))
		for i, name := range names {
			if name != derived[table] {
				row[name] = values[i]
			}
		}
		if err := out.Encode(line{Table: table, Row: row}); err != nil {
			return n, err
		}
	}
	return n, rows.Err()
}

// Restore fills a store from a backup, completely or not at all. The store may have only [incidental] rows. Restore creates the
// schema of the backup, inserts the rows and then migrates, as if the data had been there all the time. A backup of a newer
// version is refused.
func (s *database) Restore(ctx context.Context, now time.Time, from io.Reader) error {
	buffered := bufio.NewReader(from)
	switch mark, _ := buffered.Peek(3); { // an editor's; reading reports the error again
	case string(mark) == "\ufeff":
		buffered.Discard(len(mark))
	case strings.HasPrefix(string(mark), "\xff\xfe"), strings.HasPrefix(string(mark), "\xfe\xff"):
		return errors.New("restore store: the backup was saved as UTF-16, want UTF-8: convert it with iconv -f UTF-16 -t UTF-8")
	}
	in := json.NewDecoder(buffered)
	in.UseNumber()
	var h header
	if err := in.Decode(&h); err != nil || h.Moqmesh != backupName || h.Schema < 1 {
		return errors.New("restore store: not a backup of a control store")
	}
	if err := s.prepareRestore(ctx, h.Schema); err != nil {
		return err
	}
	err := s.refill(ctx, now, h.Schema, incidental, func(tx *sql.Tx) error {
		if err := s.fill(ctx, tx, tables, in); err != nil {
			return err
		}
		if err := noteBackupTime(ctx, tx, h.At); err != nil {
			return err
		}
		return noteRestore(ctx, tx, now)
	})
	if err != nil {
		return err
	}
	return s.Migrate(ctx)
}

// prepareRestore creates an older schema in a store that can be restored into.
func (s *database) prepareRestore(ctx context.Context, schema int64) error {
	p, err := s.provider()
	if err != nil {
		return err
	}
	found, known, err := s.versions(ctx, p)
	switch {
	case err != nil:
		return err
	case schema > known:
		return fmt.Errorf("restore store: the backup has schema %d and this program knows %d: use a newer program", schema, known)
	case found > 0:
		if err := empty(ctx, s.read, found, incidental); err != nil {
			return explain("restore store", err)
		}
	}
	if found > schema {
		_, err = p.DownTo(ctx, schema)
	} else {
		_, err = p.UpTo(ctx, schema)
	}
	if err != nil {
		return fmt.Errorf("restore store: make schema %d: %w", schema, err)
	}
	return nil
}

// refill has a store filled in one transaction. It has to be empty, except for the tables whose rows are to be replaced.
func (s *database) refill(ctx context.Context, now time.Time, schema int64, replaced []string, fill func(*sql.Tx) error) error {
	return s.change(ctx, "restore store", func(tx *sql.Tx) error {
		if err := s.noIdleTimeout(ctx, tx); err != nil {
			return err
		}
		if err := s.vacate(ctx, tx, schema, replaced); err != nil {
			return err
		}
		if err := fill(tx); err != nil {
			return err
		}
		for _, which := range []revision{scopeRevision, routesRevision, cordonsRevision} {
			if err := bump(ctx, tx, which, now); err != nil {
				return err
			}
		}
		return nil
	})
}
