package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// fillBatch is how many rows PostgreSQL gets in one statement, to save round trips. A statement has at most 65,535 parameters.
// SQLite gets one at a time, since its driver looks each parameter up by name.
const fillBatch = 500

// fill inserts the lines of a backup, up to its end. They may only name the given tables.
func (s *database) fill(ctx context.Context, tx *sql.Tx, tables []string, in *json.Decoder) error {
	f := filler{tx: tx, tables: tables, batch: 1}
	if s.postgres {
		f.batch = fillBatch
	}
	for n := int64(0); ; n++ {
		var l line
		err := in.Decode(&l)
		switch {
		case err != nil:
		case l.End == nil:
			err = f.add(ctx, l)
		case *l.End != n:
			return fmt.Errorf("the backup has %d rows and says %d", n, *l.End)
		default:
			return f.flush(ctx)
		}
		if err != nil {
			return fmt.Errorf("row %d of the backup: %w", n+1, err)
		}
	}
}

// filler collects the rows of one table after the other. Table and column names are looked up, never taken from the backup.
type filler struct {
	tx     *sql.Tx
	tables []string
	batch  int

	table   string
	columns []string
	values  []any // those of the rows that have yet to be inserted
}

func (f *filler) add(ctx context.Context, l line) error {
	if l.Table != f.table || f.columns == nil {
		if err := f.begin(ctx, l.Table); err != nil {
			return err
		}
	}
	for _, name := range f.columns {
		value := l.Row[name]
		if number, ok := value.(json.Number); ok {
			whole, err := number.Int64()
			if err != nil {
				return err
			}
			value = whole
		}
		f.values = append(f.values, value)
	}
	if len(f.values) < f.batch*len(f.columns) {
		return nil
	}
	return f.flush(ctx)
}

func (f *filler) begin(ctx context.Context, table string) error {
	if !slices.Contains(f.tables, table) {
		return fmt.Errorf("no table %.32q", table)
	}
	if err := f.flush(ctx); err != nil {
		return err
	}
	names, err := columns(ctx, f.tx, table)
	f.table, f.columns = table, slices.DeleteFunc(names, func(name string) bool { return name == derived[table] })
	return err
}

func (f *filler) flush(ctx context.Context) error {
	if len(f.values) == 0 {
		return nil
	}
	var marks strings.Builder
	for i := range f.values {
		separator := ", "
		if i == 0 {
			separator = ""
		} else if i%len(f.columns) == 0 {
			separator = "), ("
		}
		fmt.Fprintf(&marks, "%s$%d", separator, i+1)
	}
	_, err := f.tx.ExecContext(ctx, `INSERT INTO `+f.table+` (`+strings.Join(f.columns, ", ")+`) VALUES (`+marks.String()+`)`, f.values...)
	f.values = f.values[:0]
	if err != nil {
		return fmt.Errorf("fill %s: %w", f.table, err)
	}
	return nil
}

func columns(ctx context.Context, tx *sql.Tx, table string) ([]string, error) {
	rows, err := tx.QueryContext(ctx, `SELECT * FROM `+table+` LIMIT 0`)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }() // none was read
	return rows.Columns()
}
