package controlcmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// printFleet prints one line for each relay.
func printFleet(out io.Writer, v fleet.Overview) error {
	w := cli.NewTable(out, "REGION\tRELAY\tROLE\tSTATUS\tCPU\tMEMORY\tSESSIONS\tMBIT/S\tLAST BEAT")
	for _, r := range v.Regions {
		for _, n := range r.Nodes {
			status := string(n.Status)
			if n.Brief().Starting() {
				status = "starting"
			}
			if n.Cordoned && n.Status != fleet.Cordoned {
				status += ", cordoned"
			}
			if why, _, _ := strings.Cut(n.Reason, ": "); why != "" {
				status += ": " + topology.Printable(why)
			}
			beat := "never"
			if n.LastSeen != nil {
				beat = (time.Duration(*n.LastSeen) * time.Second).String() + " ago"
			}
			does := fmt.Sprintf("%s\t%s\t%d\t%.1f", percent(n.CPU), percent(n.Mem), n.Sessions, n.SendMbps)
			if n.Brief().Lost() {
				does = "-\t-\t-\t-" // what it said last is no more so
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", r.ID, n.ID, n.Role, status, does, beat)
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if err := printServices(out, v); err != nil {
		return err
	}
	if err := printConditions(out, v); err != nil {
		return err
	}
	if err := printPresentCosts(out, v); err != nil {
		return err
	}
	if err := printPlan(out, v); err != nil {
		return err
	}
	for _, r := range v.Regions {
		for _, n := range r.Nodes {
			if n.Reason != "" { // with more than fits into the table
				fmt.Fprintf(out, "\n%s: %s\n", n.ID, topology.Printable(n.Reason))
			}
			if advice := n.Brief().Reason.Advice(); advice != "" {
				fmt.Fprintln(out, advice)
			}
			if n.Warning != "" {
				fmt.Fprintf(out, "\nWarning: %s: %s\n", n.ID, topology.Printable(n.Warning))
			}
		}
	}
	if len(v.Refused) > 0 {
		fmt.Fprintln(out, "\nThe newest fleet file cannot be used; the last good one stays in force:")
	}
	for _, line := range v.Refused {
		fmt.Fprintln(out, topology.Printable(line))
	}
	for _, warning := range v.Access {
		_, _ = fmt.Fprintf(out, "\nWarning: %s\n", topology.Printable(warning)) // the table would have failed first
	}
	if v.KeysRefused != "" {
		fmt.Fprintf(out, "\nThe newest file of operators' keys cannot be used; the keys of the last good one still work:\n%s\n", topology.Printable(v.KeysRefused))
	}
	if len(v.Ongoing) > 0 {
		fmt.Fprintln(out, "\nActive alerts:")
	}
	for _, a := range v.Ongoing {
		remark := ""
		if a.Acknowledged != nil {
			remark = ", acknowledged"
		}
		if !v.Agrees(a.Alert) {
			remark += ", no longer so"
		}
		what := string(a.Type)
		if a.Resource != "" {
			what += " (" + shortageDetails(a.Alert) + ")"
		} else if a.Key != "" {
			what += " (" + a.Key + ")"
		}
		_, _ = fmt.Fprintf(out, "%s: %s since %s%s\n", topology.Printable(a.Name()), topology.Printable(what), a.At.UTC().Format(time.RFC3339), remark)
	}
	if v.Webhook != nil && v.Webhook.Reason != "" {
		fmt.Fprintf(out, "\nAlerts do not arrive: %s\n", topology.Printable(v.Webhook.Reason))
	}
	if v.PriceOrder != nil {
		_, _ = fmt.Fprintf(out, "\nRegions by price: %s\n", topology.Printable(strings.Join(v.PriceOrder, ", ")))
	}
	var offered []string
	for _, r := range v.ViewerRelays {
		offered = append(offered, r.ID)
	}
	list := cmp.Or(strings.Join(offered, ", "), "nothing")
	if v.Affinity && len(offered) > 0 {
		list += " (edges depend on the stream)"
	}
	if why := v.Hopes(); why != "" && len(offered) > 0 {
		list += " (" + why + ")"
	}
	if v.Store != nil {
		_, err := fmt.Fprintf(out, "\n%s. Current viewers stay. %s\n", topology.Printable(v.Headline()), topology.Printable(v.Store.Advice))
		return err
	}
	_, err := fmt.Fprintf(out, "\n%s. Viewers are offered: %s\n", topology.Printable(v.Headline()), list)
	return err
}

func percent(share *float64) string {
	if share == nil {
		return "-"
	}
	return fmt.Sprintf("%.0f%%", *share*100)
}

func printTokens(out io.Writer, all []controlapi.Token) error {
	w := cli.NewTable(out, "TOKEN\tACCOUNT\tSTREAM\tBROADCAST\tWHO\tON\tEXPIRES")
	for _, t := range all {
		who := topology.Printable(t.Subject)
		if t.Publisher {
			who = "publisher"
		}
		on := cmp.Or(strings.Join(t.Nodes, ", "), "-")
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", t.ID, t.Scope, t.Stream, cmp.Or(topology.Printable(t.Namespace), "-"), who, on, t.Expires.Format(time.RFC3339))
	}
	return w.Flush()
}

// shortageDetails names the resource, the part and the account of an alert about a shortage.
func shortageDetails(a fleet.Alert) string {
	details := a.Resource + " at " + a.Node
	if a.Account != "" {
		details += ", account " + a.Account
	}
	return details
}
