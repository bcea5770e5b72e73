package store

import (
	"strings"
	"testing"
)

// testCompiled: PostgreSQL compiles no statement to machine code before it runs it. That takes it up to
// seconds, and all of ours are done within milliseconds.
func testCompiled(t *testing.T, s *Store) {
	rows, err := s.write.Query(`EXPLAIN (ANALYZE) DELETE FROM alerts WHERE id NOT IN (SELECT id FROM alerts ORDER BY at_ms DESC, id LIMIT 1)`)
	must(t, err)
	defer rows.Close()
	var plan strings.Builder
	for rows.Next() {
		var line string
		must(t, rows.Scan(&line))
		plan.WriteString(line + "\n")
	}
	must(t, rows.Err())
	if strings.Contains(plan.String(), "JIT:") || !strings.Contains(plan.String(), "Execution Time") {
		t.Errorf("how PostgreSQL does it:\n%s", &plan)
	}
}
