package controlcmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

// printConditions prints the free space and the certificates of the parts, and what they report, with what to do.
func printConditions(out io.Writer, v fleet.Overview) error {
	var b strings.Builder
	if len(v.Readings) > 0 {
		b.WriteString("\n")
		w := cli.NewTable(&b, "PART\tDISK\tCERTIFICATE UNTIL")
		for _, r := range v.Readings {
			var disks []string
			for _, d := range r.Disks {
				disks = append(disks, d.Space()+" ("+text.Printable(d.Key)+")")
			}
			end := "-"
			if !r.CertificateEnd.IsZero() {
				end = r.CertificateEnd.UTC().Format(time.RFC3339)
			}
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\n", text.Printable(r.Part()), cmp.Or(strings.Join(disks, ", "), "-"), end) // a builder takes everything
		}
		_ = w.Flush() // likewise
	}
	for _, c := range v.Conditions {
		if !c.Reported() { // the tables show the others
			continue
		}
		what := string(c.Code)
		if c.Node != "" {
			what += " at " + c.Part()
		}
		if c.Key != "" {
			what += " (" + c.Key + ")"
		}
		fmt.Fprintf(&b, "\n%s: %s\n%s\n", text.Printable(what), text.Printable(c.Alert().Reason), text.Printable(c.Advice))
	}
	_, err := io.WriteString(out, b.String())
	return err
}
