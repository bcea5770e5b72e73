package controlcmd

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/text"
)

// prediction is what "moqmesh what-if" prints.
type prediction struct {
	Load    string         `json:"load"`    // in words
	Trouble whatif.Trouble `json:"trouble"` // before the change
	whatif.Answer
}

// print leaves out the routes and the rows that stay as they are.
func (p prediction) print(to io.Writer) error {
	out := bufio.NewWriter(to) // it keeps the first error for Flush
	say := func(format string, args ...any) { _, _ = fmt.Fprintf(out, format+"\n", args...) }
	table := func(head string, rows []string) {
		if len(rows) > 0 {
			say("")
			w := cli.NewTable(out, head)
			_, _ = fmt.Fprintln(w, strings.Join(rows, "\n"))
			_ = w.Flush()
		}
	}
	list := func(label string, names []string) {
		if len(names) > 0 {
			say("%s: %s", label, text.Printable(strings.Join(names, ", ")))
		}
	}
	say("Load: %s", p.Load)
	list("Down already", p.Trouble.Lost)
	for _, ends := range p.Trouble.Cut {
		list("Link down already", ends[:])
	}
	list("Cordoned", p.Trouble.Cordoned)
	list("Cut off already", p.CutOff.Before.Relays)
	say("\nCut off: %s", cmp.Or(strings.Join(p.CutOff.After.Relays, ", "), "no relay"))
	list("Regions in which no edge serves", p.CutOff.After.Regions)
	for _, d := range p.Displaced {
		say("Viewers of %s (%.1f Mbit/s) go to: %s", d.Edge, d.Mbps, cmp.Or(strings.Join(d.To, ", "), "no edge"))
	}
	table("RELAY\tROUTE BEFORE\tROUTE AFTER", p.routeRows())
	head := "FROM\tTO\tMBIT/S\tAFTER\tGAIN"
	if p.Currency != "" {
		head += "\t" + p.Currency + "/DAY\tAFTER"
	}
	table(head, p.trafficRows())
	switch before, after := p.Costs(); {
	case p.Currency == "":
		say("\nCost: unknown, as the fleet file has no prices_per_gb")
	case p.Partial():
		say("\nCost: %s before, %s after", before.In(p.Currency+" a day"), after.In(p.Currency+" a day"))
		list("Without a price before and after", p.unpriced(whatif.Change[bool]{Before: true, After: true}))
		list("Without a price only before", p.unpriced(whatif.Change[bool]{Before: true}))
		list("Without a price only after", p.unpriced(whatif.Change[bool]{After: true}))
	default:
		more := after.Amount - before.Amount
		say("\nCost: %.2f %s a day before, %.2f after: %+.2f a day, %+.2f in 30 days", before.Amount, p.Currency, after.Amount, more, 30*more)
	}
	for _, line := range p.ruleLines() {
		say("%s", line)
	}
	if p.Restless {
		say("Warning: routes were still changing when the simulation ended")
	}
	return out.Flush()
}

// unpriced names the traffic that lacks a price at just the given times.
func (p prediction) unpriced(when whatif.Change[bool]) (names []string) {
	matches := func(b whatif.Bill) bool {
		return when == whatif.Change[bool]{Before: b.UnpricedMbps.Before > 0, After: b.UnpricedMbps.After > 0}
	}
	for _, r := range p.Regions {
		if matches(r.Bill) {
			names = append(names, trafficName(r.ID, "", ""))
		}
	}
	for _, l := range p.Links {
		if matches(l.Bill) {
			names = append(names, trafficName("", l.Receiver, l.Sender))
		}
	}
	const most = 10
	if len(names) > most {
		names = append(names[:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	return names
}

func (p prediction) routeRows() (rows []string) {
	way := func(relays []string) string { return cmp.Or(strings.Join(relays, " > "), "-") }
	for _, r := range p.Routes {
		if !slices.Equal(r.Before, r.After) {
			rows = append(rows, r.Relay+"\t"+way(r.Before)+"\t"+way(r.After))
		}
	}
	return rows
}

func (p prediction) trafficRows() (rows []string) {
	add := func(from, to string, mbps whatif.Change[float64], bill whatif.Bill, note string) {
		before, after := bill.Costs()
		if mbps.Before == mbps.After && before == after {
			return
		}
		row := fmt.Sprintf("%s\t%s\t%.1f\t%.1f\t%+.1f", from, to, mbps.Before, mbps.After, mbps.After-mbps.Before)
		if p.Currency != "" {
			row += fmt.Sprintf("\t%s\t%s", before, after)
		}
		if note != "" {
			row += "\t" + note
		}
		rows = append(rows, row)
	}
	for _, l := range p.Links {
		note := ""
		if l.Capacity > 0 && l.Mbps.After > l.Capacity {
			note = fmt.Sprintf("over its capacity of %g Mbit/s", l.Capacity)
		} else if l.Spare {
			note = "spare link"
		}
		add(l.Sender, l.Receiver, l.Mbps, l.Bill, note)
	}
	for _, origin := range slices.Sorted(maps.Keys(p.Publishers)) {
		add("(publishers)", origin, p.Publishers[origin], whatif.Bill{}, "")
	}
	for _, r := range p.Regions {
		add(r.ID, "(viewers)", r.Mbps, r.Bill, "")
	}
	return rows
}
