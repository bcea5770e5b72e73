package fleet

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// CostBetweenRegions returns what the links between regions cost an hour at their measured rates.
func CostBetweenRegions(o Overview) (sum Cost) {
	regions := RegionsByRelay(o)
	for _, l := range o.PaidLinks() {
		if regions[l.From] != regions[l.To] {
			sum = sum.Plus(l.PerHour())
		}
	}
	return sum
}

// RegionsByRelay returns the id of each relay's region.
func RegionsByRelay(o Overview) map[string]string {
	regions := make(map[string]string)
	for _, r := range o.Regions {
		for _, n := range r.Nodes {
			regions[n.ID] = r.ID
		}
	}
	return regions
}

// PlanSummary says in a sentence what a plan saves.
func PlanSummary(t apitypes.Trees) string {
	switch {
	case t.Issued == nil:
		return "There is no plan yet."
	case t.Streams == 0:
		return "No planned stream crosses between regions now."
	}
	return "The planned trees cost " + comparison(t.PerHour.Planned, t.PerHour.FromHome) + " pulling everything from home, and " +
		comparison(t.PerHour.Planned, t.PerHour.Cheapest) + " the cheapest possible."
}

// BudgetSummary says in a sentence how much delay a plan may add.
func BudgetSummary(t apitypes.Trees) string {
	if t.BudgetMs == nil {
		return "There is no budget for delay."
	}
	return fmt.Sprintf("A region may get a stream up to %d ms later than over its direct link.", *t.BudgetMs)
}

// TreeSummary says in a sentence what the tree of a stream costs, or why there is none.
func TreeSummary(t apitypes.StreamTree) string {
	outside := ""
	if len(t.Outside) > 0 {
		outside = " Viewers in " + strings.Join(t.Outside, ", ") + " get the stream outside the tree, over links that are not counted here."
	}
	switch {
	case t.Skipped != "":
		return "The stream has no tree: " + t.Skipped + "."
	case len(t.Links) == 0 && outside != "":
		return "The tree has no links." + outside
	case len(t.Links) == 0:
		return "The stream needs no link between regions: it has no viewers outside " + t.Source + ", where it is published."
	}
	return fmt.Sprintf("The tree costs %s %s for each gigabyte published, %s pulling from home (%s %[2]s).",
		text.Money(t.PerGB), t.Currency, comparison(t.PerGB, t.FromHome), text.Money(t.FromHome)) + outside
}

// Lateness says how the delay at the end of a link compares with that of a direct link from the source; "" = it is the
// same, or unknown.
func Lateness(l apitypes.TreeLink) string {
	if l.LateMs == nil || *l.LateMs == 0 {
		return ""
	}
	ms := strconv.FormatFloat(math.Abs(*l.LateMs), 'f', -1, 64)
	if *l.LateMs < 0 {
		return ms + " ms sooner"
	}
	return ms + " ms later"
}

// comparison returns the words between a cost and the name of another, such as "40 % less than".
func comparison(cost, other float64) string {
	if cost == other {
		return "the same as"
	}
	if other == 0 {
		return "more than"
	}
	percent := math.Round((cost/other - 1) * 100)
	switch {
	case percent < 0:
		return fmt.Sprintf("%.0f %% less than", -percent)
	case percent > 0:
		return fmt.Sprintf("%.0f %% more than", percent)
	}
	return "about the same as"
}
