package controlcmd

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// addSteeringFlags adds the flags for what the rules of steering depend on.
func (c *whatIf) addSteeringFlags() {
	q := &c.question
	q.Publishers, q.RoundTrips, q.WithRules = make(map[string]float64), make(map[[2]string]time.Duration), true
	c.change("publishers", "REGION=PERCENT", "streams that are published in a region, for near origins", func(v []string) (err error) {
		q.Publishers[v[0]], err = parsePercent(v[1])
		return err
	})
	c.change("rtt", "REGION,REGION=MS", "the round trip between two regions, for trees and steering by price", func(v []string) error {
		ms, err := strconv.ParseUint(v[2], 10, 16)
		if err != nil {
			return errors.New("want a whole number of milliseconds")
		}
		if v[0] == v[1] {
			return errors.New("want two different regions")
		}
		roundTrip := max(time.Duration(ms)*time.Millisecond, time.Microsecond) // 0 would mean that it is unknown
		q.RoundTrips[fleet.Pair(v[0], v[1])] = roundTrip
		c.edits = append(c.edits, func(d *whatif.Draft) error {
			d.ReplaceRoundTrip(v[0], v[1], float64(roundTrip)/float64(time.Millisecond))
			return nil
		})
		return nil
	})
}

func (c *whatIf) checkRoundTrips() error {
	for pair := range c.question.RoundTrips {
		for _, id := range pair {
			if !slices.ContainsFunc(c.question.Changed.Regions, func(r fleet.Region) bool { return r.ID == id }) {
				return c.flags.UsageErrorf("the fleet has no region %q", id)
			}
		}
	}
	return nil
}

func audienceSizes(c apitypes.Copies) map[string][]whatif.Size {
	sizes := make(map[string][]whatif.Size)
	for id, r := range c.Regions {
		for _, size := range r.Audiences {
			sizes[id] = append(sizes[id], whatif.Size(size))
		}
	}
	return sizes
}

// ruleLines says what each rule of steering saves.
func (p prediction) ruleLines() []string {
	r := p.Rules
	return slices.Concat(
		[]string{"", "Estimates for each rule of steering alone, after the change:"},
		p.rule("Affinity", r.Affinity.Rule, affinityLines(r.Affinity)),
		p.rule("Steering by price", r.Prices.Rule, priceLines(r.Prices, p.Currency)),
		p.rule("Publishing at near origins", r.NearOrigins.Rule, nearOriginLines(r.NearOrigins)),
		p.rule("Cheapest trees", r.CheapestTrees.Rule, treeLines(r.CheapestTrees, p.Currency)),
	)
}

func (p prediction) rule(name string, r whatif.Rule, details []string) []string {
	head, verb, costs := name+" (off)", "would save", "would cost"
	if r.Enabled {
		head, verb, costs = name+" (on)", "saves", "costs"
	}
	if r.Skipped != "" {
		return []string{head + ": no figures, as " + r.Skipped}
	}
	if r.Saving < 0 {
		verb = costs
	}
	if p.Currency != "" {
		head += fmt.Sprintf(" %s %.2f %s a day", verb, math.Abs(r.Saving), p.Currency)
		if r.Partial {
			head += ", apart from traffic without a price"
		}
	}
	lines := []string{head}
	for _, line := range details {
		lines = append(lines, "  "+line)
	}
	return lines
}

func effectLine(label string, e whatif.Effect) string {
	return fmt.Sprintf("%s: %.1f without, %.1f with", label, e.Off, e.On)
}

func affinityLines(a whatif.Affinity) []string {
	copies := fmt.Sprintf("Copies: %.0f without, %.0f with", a.Copies.Off, a.Copies.On)
	if a.Reported != nil {
		copies += fmt.Sprintf("; the relays report %d now", *a.Reported)
	}
	return []string{copies, effectLine("Copies of each stream", a.PerStream), effectLine("Mbit/s to edges", a.Mbps)}
}

func priceLines(p whatif.Prices, currency string) []string {
	lines := []string{fmt.Sprintf("Order of regions, with a budget of %d ms: %s", p.BudgetMs, strings.Join(p.FirstOrder, ", "))}
	if !slices.Equal(p.Order, p.FirstOrder) {
		lines = append(lines, "Once all viewers have come: "+strings.Join(p.Order, ", "))
	}
	for _, id := range slices.Sorted(maps.Keys(p.Mbps)) {
		if e := p.Mbps[id]; math.Abs(e.On-e.Off) > 1e-3 {
			lines = append(lines, effectLine("Mbit/s from "+id+" to viewers", e))
		}
	}
	if p.Links.On != p.Links.Off {
		lines = append(lines, fmt.Sprintf("Copies for these viewers, in %s a day: %.2f without, %.2f with", currency, p.Links.Off, p.Links.On))
	}
	var moves []string
	for _, m := range p.Assumed {
		moves = append(moves, m[0]+" to "+m[1])
	}
	if moves != nil {
		lines = append(lines, "Assumed to be within the budget (see --rtt): "+strings.Join(moves, ", "))
	}
	return lines
}

func nearOriginLines(n whatif.NearOrigins) []string {
	var shares []string
	for _, id := range slices.Sorted(maps.Keys(n.Publishers)) {
		shares = append(shares, fmt.Sprintf("%.0f %% in %s", 100*n.Publishers[id], id))
	}
	return []string{
		effectLine("Hops between regions, to viewers in the publisher's own region", n.Local), effectLine("To viewers elsewhere", n.Remote),
		"Assumed: streams are watched everywhere alike, and published (see --publishers) " + strings.Join(shares, ", "),
	}
}
