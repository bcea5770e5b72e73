package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// insertAll inserts rows of strings and int64s. into is "table (columns)", and conflict an ON CONFLICT clause, or
// empty. constants are the SQL for the last columns. No two rows may have the same key. PostgreSQL gets them as arrays
// in one statement, to save round trips.
func (s *database) insertAll(ctx context.Context, tx *sql.Tx, into, conflict string, rows [][]any, constants ...string) error {
	if len(rows) == 0 {
		return nil
	}
	marks := slices.Repeat([]string{"?"}, len(rows[0])) // SQLite's driver binds these faster than $1, which it compares by name
	if s.postgres {
		columns := make([]any, len(marks))
		for i, v := range rows[0] {
			if _, ok := v.(string); ok {
				marks[i], columns[i] = fmt.Sprintf("$%d::TEXT[]", i+1), column[string](rows, i)
			} else {
				marks[i], columns[i] = fmt.Sprintf("$%d::BIGINT[]", i+1), column[int64](rows, i)
			}
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO `+into+` SELECT `+strings.Join(append([]string{"*"}, constants...), ", ")+
			` FROM unnest(`+strings.Join(marks, ", ")+`) `+conflict, columns...)
		return err
	}
	insert, err := tx.PrepareContext(ctx, `INSERT INTO `+into+` VALUES (`+strings.Join(append(marks, constants...), ", ")+`) `+conflict)
	if err != nil {
		return err
	}
	defer func() { _ = insert.Close() }() // it only goes back to the cache
	// With a context that can end, the driver starts a goroutine for each row. The transaction still ends with ctx.
	each := context.WithoutCancel(ctx)
	for _, row := range rows {
		if _, err := insert.ExecContext(each, row...); err != nil {
			return err
		}
	}
	return nil
}

func column[T any](rows [][]any, i int) []T {
	all := make([]T, len(rows))
	for n, row := range rows {
		all[n], _ = row[i].(T)
	}
	return all
}

// among returns a condition that a column has one of many values, and the argument for its parameter, $1.
func (s *database) among(column string, values []string) (condition string, arg any) {
	if s.postgres {
		return column + ` = ANY($1::TEXT[])`, values
	}
	list, _ := json.Marshal(append([]string{}, values...)) // strings always encode
	return column + ` IN (SELECT value FROM json_each($1))`, string(list)
}
