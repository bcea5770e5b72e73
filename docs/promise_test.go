package docs_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestPromisedSeriesAndKeys: what dashboards, alerts and searches in logs rely on. Other tests hold both
// documents to the code.
func TestPromisedSeriesAndKeys(t *testing.T) {
	var series, keys []string
	for _, row := range rows(golden.Read(t, "metrics.md")) {
		if len(row) > 1 {
			series = append(series, strings.Trim(row[0], "`")+" "+row[1])
		}
	}
	for _, row := range rows(section(t, golden.Read(t, "logging.md"), "## Keys")) {
		keys = append(keys, strings.Trim(row[0], "`"))
	}
	keys = append(keys, "time", "level", "msg") // of every line
	for list, now := range map[string][]string{"metrics.txt": series, "log-keys.txt": keys} {
		for line := range strings.Lines(golden.Read(t, "../testdata/compat/"+list)) {
			if line = strings.TrimSpace(line); !slices.Contains(now, line) {
				t.Errorf("%s: %q was promised and is gone", list, line)
			}
		}
	}
}
