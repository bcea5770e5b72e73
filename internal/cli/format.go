package cli

import (
	"fmt"
	"io"
	"text/tabwriter"
)

// NewTable begins a table with its heading. Tabs separate the columns; Flush prints it.
func NewTable(out io.Writer, heading string) *tabwriter.Writer {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, heading)
	return w
}

// FormatBytes is a number of bytes in the largest unit of which there are ten.
func FormatBytes(n *int64) string {
	if n == nil {
		return "-"
	}
	v, unit := *n, "B"
	for _, next := range []string{"kB", "MB", "GB", "TB"} {
		if v < 10_000 {
			break
		}
		v, unit = v/1000, next
	}
	return fmt.Sprintf("%d %s", v, unit)
}
