package controlcmd

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli/whatif"
)

const (
	// barWidth is the length of the longest bar of the curve, in characters.
	barWidth = 24
	// maxNamed is how many regions are named beside a bar.
	maxNamed = 6
)

// addTreesFlag adds the flag that changes cheapest_trees.
func (c *whatIf) addTreesFlag() {
	c.flags.Func("trees", "cheapest trees within a `BUDGET` in milliseconds, or \"unbounded\", or \"off\"", func(value string) error {
		var setting any
		switch ms, err := strconv.ParseUint(value, 10, 32); {
		case value == "off" || value == "unbounded":
			setting = value == "unbounded"
		case err == nil:
			setting = map[string]any{"budget_ms": ms}
		default:
			return errors.New(`want a whole number of milliseconds, "unbounded" or "off"`)
		}
		c.edits = append(c.edits, func(d *whatif.Draft) error { d.SetTrees(setting); return nil })
		return nil
	})
}

func treeLines(t whatif.CheapestTrees, currency string) []string {
	share := "unknown, as some has no price"
	if t.Share != nil {
		share = fmt.Sprintf("%.1f %%", 100*math.Abs(*t.Share))
	}
	lines := []string{
		fmt.Sprintf("Links between regions, in %s a day: %.2f without, %.2f with (budget: %s), %.2f at the cheapest, %.2f if all pull from home",
			currency, t.PerDay.Off, t.PerDay.On, budgetLabel(t.BudgetMs), t.Cheapest, t.FromHome),
		"Share of the cost of all traffic: " + share,
	}
	lines = append(lines, curveLines(t.Curve, currency)...)
	lines = append(lines, "Every stream is taken to get a tree. Protected streams get none, and save nothing")
	if t.UnknownPairs > 0 {
		lines = append(lines, fmt.Sprintf(
			"Pairs of regions with an unknown round trip: %d. Under a budget no detour uses them, so those costs may be too high (see --rtt)", t.UnknownPairs))
	}
	return lines
}

// curveLines draws the cost against the budget as a bar chart.
func curveLines(curve []whatif.CurvePoint, currency string) []string {
	highest := math.SmallestNonzeroFloat64
	for _, p := range curve {
		highest = max(highest, p.PerDay)
	}
	lines := []string{fmt.Sprintf("%8s %12s", "BUDGET", currency+"/DAY")}
	for _, p := range curve {
		bar := strings.Repeat("#", int(math.Round(barWidth*p.PerDay/highest)))
		line := fmt.Sprintf("%8s %12.2f  %-*s  %s", budgetLabel(p.BudgetMs), p.PerDay, barWidth, bar, viaLabel(p))
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return lines
}

// viaLabel names the regions that pass streams on, waypoints first.
func viaLabel(p whatif.CurvePoint) string {
	var names []string
	for _, id := range p.Waypoints {
		names = append(names, id+" (waypoint)")
	}
	for _, id := range p.Via {
		if !slices.Contains(p.Waypoints, id) {
			names = append(names, id)
		}
	}
	switch {
	case len(names) == 0:
		return ""
	case len(names) > maxNamed:
		return fmt.Sprintf("via %s and %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
	}
	return "via " + strings.Join(names, ", ")
}

func budgetLabel(ms *int64) string {
	if ms == nil {
		return "none"
	}
	return fmt.Sprint(*ms, " ms")
}
