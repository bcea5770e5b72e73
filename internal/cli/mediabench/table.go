package mediabench

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// row is a figure of a result.
type row[R any] struct {
	title, format string
	value         func(R) float64
}

func millis(d time.Duration) float64 { return d.Seconds() * 1000 }

// table shows the median of each figure, with a column for each server.
func table[R any](title string, results []R, serverOf func(R) string, rows []row[R]) string {
	var servers []string
	for _, r := range results {
		if !slices.Contains(servers, serverOf(r)) {
			servers = append(servers, serverOf(r))
		}
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	_, _ = fmt.Fprintf(w, "%s\t%s\n", title, strings.Join(servers, "\t"))
	for _, row := range rows {
		line := row.title
		for _, server := range servers {
			var values []float64
			for _, r := range results {
				if serverOf(r) == server {
					values = append(values, row.value(r))
				}
			}
			slices.Sort(values)
			line += "\t" + fmt.Sprintf(row.format, values[len(values)/2])
		}
		_, _ = fmt.Fprintln(w, line)
	}
	_ = w.Flush() // into a Builder
	return b.String()
}
