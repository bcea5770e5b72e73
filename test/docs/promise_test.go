package docs

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestPromisedSeriesAndKeys: what dashboards, alerts and searches in logs rely on. Other tests hold these
// documents to the code.
func TestPromisedSeriesAndKeys(t *testing.T) {
	inManual(t)
	var series, keys []string
	for _, row := range rows(golden.Read(t, "reference/metrics.md")) {
		if len(row) > 1 && strings.HasPrefix(row[0], "`moqmesh_") && !strings.Contains(row[0]+row[1], " ") && !strings.HasPrefix(row[len(row)-1], "Deprecated:") {
			series = append(series, strings.Trim(row[0], "`")+" "+row[1])
		}
	}
	for _, page := range []string{"reference/ingest.md", "reference/archive.md", "reference/hls.md", "reference/transcode.md"} {
		for _, row := range rows(golden.Read(t, page)) {
			if len(row) > 1 && strings.HasPrefix(row[0], "`moqmesh_") {
				name := strings.Trim(row[0], "`")
				series = append(series, name)
				for word := range strings.FieldsSeq(strings.ReplaceAll(row[1], ",", "")) { // its type, or its labels
					series = append(series, name+" "+word)
				}
			}
		}
	}
	for _, row := range rows(section(t, golden.Read(t, "reference/logging.md"), "## Keys")) {
		keys = append(keys, strings.Trim(row[0], "`"))
	}
	keys = append(keys, "time", "level", "msg") // of every line
	golden.Promised(t, "../testdata/compat/metrics.txt", series)
	golden.Promised(t, "../testdata/compat/log-keys.txt", keys)
}
