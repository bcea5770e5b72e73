package web

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	words "github.com/moqmesh/moqmesh/internal/text"
)

// treeDesk is implemented by a [Desk] that knows the planned trees of streams.
type treeDesk interface {
	Tree(stream string) (apitypes.StreamTree, error)
}

// treeView is the planned tree of the stream that the map shows.
type treeView struct {
	apitypes.StreamTree
	Root treeNode
	Err  error // why the tree is unknown
}

// treeNode is a region of a tree, with the regions that it sends to.
type treeNode struct {
	Name  string
	Link  *apitypes.TreeLink // over which it receives; nil = it is the source
	Below []treeNode

	currency string
}

func newTreeView(v fleet.Overview, t apitypes.StreamTree, err error) *treeView {
	names := make(map[string]string)
	for _, r := range v.Regions {
		names[r.ID] = r.Name
	}
	var subtree func(region string, into *apitypes.TreeLink, later []apitypes.TreeLink) treeNode
	subtree = func(region string, into *apitypes.TreeLink, later []apitypes.TreeLink) treeNode {
		n := treeNode{Name: cmp.Or(names[region], region), Link: into, currency: t.Currency}
		for i, l := range later {
			if l.From == region {
				n.Below = append(n.Below, subtree(l.To, &l, later[i+1:]))
			}
		}
		return n
	}
	return &treeView{StreamTree: t, Root: subtree(t.Source, nil, t.Links), Err: err}
}

// Summary says what the tree costs, or why there is none.
func (t *treeView) Summary() string { return fleet.TreeSummary(t.StreamTree) }

// Price is that of a gigabyte on the link into the region.
func (n treeNode) Price() string { return words.Money(n.Link.PerGB) + " " + n.currency }

// Delay is the time from the source to the region.
func (n treeNode) Delay() string {
	if n.Link.DelayMs == nil {
		return "delay unknown"
	}
	return short(*n.Link.DelayMs) + " ms"
}

// Lateness compares the delay with that of a direct link; "" = there is no difference to show.
func (n treeNode) Lateness() string { return fleet.Lateness(*n.Link) }

// mark corrects which origins and links of the map carry the stream. The map hangs each origin below the one that it gets
// most from, which need not be its parent in this tree.
func (t *treeView) mark(all []branch, regions map[string]string) {
	for i := range all {
		b := &all[i]
		t.mark(b.Below, regions)
		if b.Role != fleet.Origin {
			continue
		}
		region := regions[b.ID]
		into := slices.IndexFunc(t.Links, func(l apitypes.TreeLink) bool { return l.To == region })
		feedsEdge := slices.ContainsFunc(b.Below, func(c branch) bool { return c.Role == fleet.Edge && c.Carries })
		b.Carries = b.Here > 0 || feedsEdge || into >= 0
		b.OtherWay = into < 0 || b.Link == nil || t.Links[into].From != regions[b.Link.To]
	}
}

// linkBill is the figure that compares what the links between regions cost with what they could.
type linkBill struct {
	apitypes.Trees
	Summary, Budget string
	Measured        string
	Bars            []costBar // none = no stream crosses between regions
}

type costBar struct {
	Kind, Name, Cost string
	Width            string // in percent of the longest bar
}

// newLinkBill returns nil if the fleet plans no trees.
func newLinkBill(v fleet.Overview) *linkBill {
	if v.CheapestTrees == nil {
		return nil
	}
	t := *v.CheapestTrees
	money := func(cost float64) string { return words.Money(cost) + " " + v.Currency }
	bill := &linkBill{Trees: t, Summary: fleet.PlanSummary(t), Budget: fleet.BudgetSummary(t), Measured: fleet.CostBetweenRegions(v).In(v.Currency)}
	if t.Streams == 0 {
		return bill
	}
	longest := cmp.Or(max(t.PerHour.Planned, t.PerHour.Cheapest, t.PerHour.FromHome), 1)
	bar := func(kind, name string, cost float64) costBar {
		return costBar{kind, name, money(cost), strconv.FormatFloat(100*cost/longest, 'f', 1, 64) + "%"}
	}
	bill.Bars = []costBar{
		bar("planned", "Planned trees", t.PerHour.Planned),
		bar("cheapest", "Cheapest possible", t.PerHour.Cheapest),
		bar("home", "Everything from home", t.PerHour.FromHome),
	}
	return bill
}
