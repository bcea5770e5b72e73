package controlcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// print writes v as JSON.
func (c *fleetCall) print(out io.Writer, v any, err error) error {
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(v)
}

func printKeys(out io.Writer, keys []apitypes.StreamKey) error {
	w := cli.NewTable(out, "KEY\tNAME\tCREATED")
	for _, k := range keys {
		fmt.Fprintf(w, "%s\t%s\t%s\n", k.ID, cmp.Or(topology.Printable(k.Name), "-"), k.Created.Format(time.RFC3339))
	}
	return w.Flush()
}

func printAccounts(out io.Writer, all []controlapi.Account) error {
	w := cli.NewTable(out, "ACCOUNT\tNAME\tSTATE\tMAX STREAMS\tMAX VIEWERS\tMAX PER MONTH\tCREATED")
	for _, a := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", a.Scope, cmp.Or(topology.Printable(a.Name), "-"), stateOf(a),
			number(a.MaxStreams), number(a.MaxViewers), cli.FormatBytes(a.MaxMonthBytes), a.Created.Format(time.RFC3339))
	}
	return w.Flush()
}

func stateOf(a controlapi.Account) string {
	if a.Suspended != nil {
		return "suspended"
	}
	return "active"
}

func printAccount(out io.Writer, a controlapi.UsedAccount) error {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	for _, line := range [][2]string{
		{"account", a.Scope}, {"name", cmp.Or(topology.Printable(a.Name), "-")}, {"state", stateOf(a.Account)}, {"created", a.Created.Format(time.RFC3339)},
		{"streams", of(strconv.FormatInt(a.Streams, 10), number(a.MaxStreams))}, {"viewers", of(strconv.FormatInt(a.Viewers, 10), number(a.MaxViewers))},
		{"sent this month", of(cli.FormatBytes(&a.MonthBytes), cli.FormatBytes(a.MaxMonthBytes))}, {"over limit", cmp.Or(topology.Printable(a.OverLimit), "refuse")},
	} {
		fmt.Fprintf(w, "%s\t%s\n", line[0], line[1])
	}
	if a.OneViewer {
		fmt.Fprint(w, "viewers per seat\t1\n")
	}
	if a.MaxTranscoded != nil {
		_, _ = fmt.Fprintf(w, "transcoded streams\tup to %d\n", *a.MaxTranscoded)
	}
	if a.MaxBroadcasts != nil {
		_, _ = fmt.Fprintf(w, "broadcasts\tup to %d\n", *a.MaxBroadcasts)
	}
	if a.MaxPublishBPS != nil {
		_, _ = fmt.Fprintf(w, "publishes\tup to %v\n", config.Rate(*a.MaxPublishBPS))
	}
	if a.MaxRecordingBytes != nil {
		_, _ = fmt.Fprintf(w, "recordings up to\t%s\n", cli.FormatBytes(a.MaxRecordingBytes)) // Flush reports errors
	}
	if a.MaxRecordingAgeS != nil {
		_, _ = fmt.Fprintf(w, "recordings for\t%v\n", time.Duration(*a.MaxRecordingAgeS)*time.Second)
	}
	return w.Flush()
}

// of is what is used of a limit.
func of(used, most string) string {
	if most == "-" {
		return used
	}
	return used + " of " + most
}

func printStreams(out io.Writer, all []controlapi.Stream) error {
	w := cli.NewTable(out, "STREAM\tACCOUNT\tNAMESPACE\tSEATS\tTURN\tACCESS\tCREATED")
	for _, v := range all {
		turn, access := "-", "with a token"
		if v.TurnS != nil {
			turn = (time.Duration(*v.TurnS) * time.Second).String()
		}
		if v.Public {
			access = "public"
		} else if v.Unconfirmed {
			access += ", until fleet confirm"
		}
		if v.Protected {
			access += ", protected"
		}
		if v.OneViewer {
			access += ", one viewer per seat"
		}
		if v.Record {
			access += ", recorded"
		}
		if v.Rewind {
			access += ", rewind"
		}
		if v.Transcode {
			access += ", transcoded"
		}
		if v.HLSAccess == apitypes.HLSNever {
			access += ", no HLS"
		}
		if v.Region != "" {
			access += ", region " + text.Printable(v.Region)
		}
		if v.RegionIgnored != "" {
			access += " (ignored: " + text.Printable(v.RegionIgnored) + ")"
		}
		if v.Exposed {
			access += ", EXPOSED"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", v.ID, v.Scope, topology.Printable(v.Namespace), number(v.Seats), turn, access, v.Created.Format(time.RFC3339))
	}
	return w.Flush()
}

// number is a limit, "-" if there is none.
func number(n *int64) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(*n, 10)
}

// withNulls returns accounts for --json, which prints null where the API leaves a field out.
func withNulls(all []controlapi.Account) (list []any) {
	for _, a := range all {
		list = append(list, struct {
			controlapi.Account
			Suspended     *time.Time `json:"suspended"`
			MaxStreams    *int64     `json:"max_streams"`
			MaxViewers    *int64     `json:"max_viewers"`
			MaxMonthBytes *int64     `json:"max_month_bytes"`
		}{a, a.Suspended, a.MaxStreams, a.MaxViewers, a.MaxMonthBytes})
	}
	return list
}
