package fleet

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// treeFile has the regions a to f, each of one relay, and more keys.
func treeFile(keys string) (*File, error) {
	var regions []string
	for _, id := range strings.Fields("a b c d e f") {
		regions = append(regions, fmt.Sprintf(`{"id": %q, "origin": {"id": %[1]q, "url": "https://%[1]s.example/", "viewers": true}}`, id))
	}
	return Parse(fmt.Appendf(nil, `{"home": "a", "regions": [%s], %s}`, strings.Join(regions, ","), keys))
}

const somePrices = `"prices_per_gb": {"currency": "USD", "between_regions": 0.02}, `

func TestParseTrees(t *testing.T) {
	for value, want := range map[string]time.Duration{
		`true`: treeplan.NoBudget, `{}`: treeplan.NoBudget, `{"budget_ms": null}`: treeplan.NoBudget,
		`{"budget_ms": 0}`: 0, `{"budget_ms": 25}`: 25 * time.Millisecond, `{"budget_ms": " 25.0"}`: 25 * time.Millisecond,
	} {
		f, err := treeFile(somePrices + `"round_trips_ms": {"b": {"a": "12.5"}}, "cheapest_trees": ` + value)
		if err != nil {
			t.Fatal(err)
		}
		if !f.CheapestTrees || f.TreeBudget != want || f.RoundTrip("a", "b") != 12500*time.Microsecond {
			t.Errorf("%s: on %t, budget %v, round trip %v; want on, %v and 12.5ms", value, f.CheapestTrees, f.TreeBudget, f.RoundTrip("a", "b"), want)
		}
	}
	for keys, want := range map[string]string{
		`"cheapest_trees": true`:                                    "cheapest_trees needs prices_per_gb",
		somePrices + `"cheapest_trees": 25`:                         `not true, false or an object such as {"budget_ms": 25}`,
		somePrices + `"cheapest_trees": {"budget": 25}`:             "which has budget_ms",
		somePrices + `"cheapest_trees": {"budget_ms": -1}`:          "not a whole number from 0 to 10000",
		`"round_trips_ms": {"a": {"b": "12 ms"}}`:                   "without a unit",
		`"round_trips_ms": {"a": {"b": 0}}`:                         "from 0.001 to 10000",
		`"round_trips_ms": {"a": {"b": 1}, "b": {"a": 2, "zz": 3}}`: `"zz" is not a region`,
	} {
		if _, err := treeFile(keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", keys, err, want)
		}
	}
}

func TestLinksUnderAPlan(t *testing.T) {
	f, err := treeFile(somePrices + `"cheapest_trees": true, "link_costs": {"d": {"e": 5, "f": 5}, "e": {"f": 5}}`)
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Warnings) != 1 {
		t.Errorf("warnings %v, want one about link_costs", f.Warnings)
	}
	all, withoutF := strings.Fields("a b c d e f"), strings.Fields("a b c d e")
	trees := []treeplan.Dial{{From: "a", To: "d"}, {From: "b", To: "c"}, {From: "d", To: "e"}}
	for name, tc := range map[string]struct {
		plan *treeplan.Plan
		want string // whom d, e and f dial; * = a tree uses the link
	}{
		"no plan":                       {nil, "abc abcd abcde"},
		"pairs stay at first":           {&treeplan.Plan{Regions: all, Links: trees}, "a*bc abcd* abcde"},
		"then only those of trees":      {&treeplan.Plan{Regions: all, Links: trees, Settled: true}, "a*bc abcd* abc"},
		"and those of regions left out": {&treeplan.Plan{Regions: withoutF, Settled: true}, "abc abc abcde"},
		"a link to a removed region":    {&treeplan.Plan{Regions: all, Links: []treeplan.Dial{{From: "d", To: "gone"}}, Settled: true}, "abc abc abc"},
	} {
		s := NewState(time.Unix(0, 0), f)
		s.SetPlan(tc.plan)
		var got []string
		for _, id := range all[3:] {
			peers, _ := s.Mesh("https://" + id + ".example/")
			dialled := ""
			for _, p := range peers {
				dialled += p.ID + map[bool]string{true: "*"}[p.Tree]
			}
			got = append(got, dialled)
		}
		if !slices.Equal(got, strings.Fields(tc.want)) {
			t.Errorf("%s: d, e and f dial %v, want %s", name, got, tc.want)
		}
	}
}

func TestTreesNeedAllPrices(t *testing.T) {
	_, err := treeFile(`"cheapest_trees": true, "prices_per_gb": {"currency": "USD", "from": {"a": {"between_regions": 0},
		"b": {"to": {"a": 1, "c": 1, "d": 1, "e": 1, "f": 1}}, "c": {"to": {"a": 1}}}}`)
	if err == nil || !strings.Contains(err.Error(), "no between_regions for c, d, e, f,") {
		t.Errorf("got %v, want a refusal that names c to f", err)
	}
}

func TestJoinedRegionWithoutAPriceIsInNoTree(t *testing.T) {
	for from, want := range map[string]string{
		`{"a": {"between_regions": 1}}`: "map[free:there is no price from free to a]",
		`{}`:                            "map[free:there is no price from free to a paid:there is no price from a to paid]",
	} {
		f, err := Parse([]byte(`{"home": "a", "cheapest_trees": true, "prices_per_gb": {"currency": "USD", "from": ` + from + `},
			"regions": [{"id": "a", "origin": {"id": "a", "url": "https://a.example/", "viewers": true}}]}`))
		if err != nil {
			t.Fatal(err)
		}
		s := NewState(begin, f.With([]Joined{
			{ID: "free", Region: "free", URL: "https://free.example/"},
			{ID: "paid", Region: "paid", URL: "https://paid.example/", Prices: NewStatedPrices(nil, nil, new(0.0))},
		}))
		s.SetPlan(&treeplan.Plan{Regions: []string{"a", "free", "paid"}})
		if got := fmt.Sprint(s.Survey(begin).LeftOut); got != want {
			t.Errorf("%s: left out %s, want %s", from, got, want)
		}
	}
}

func TestEdgesOfACordonedOriginAreOutsideTheTrees(t *testing.T) {
	f, err := Parse([]byte(`{"home": "a", "cheapest_trees": true, ` + somePrices + `"regions": [
		{"id": "a", "origin": {"id": "a", "url": "https://a.example/", "viewers": true}},
		{"id": "b", "origin": {"id": "b", "url": "https://b.example/"}, "edges": [{"id": "edge", "url": "https://edge.example/"}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	now, watched := time.Unix(0, 0), []string{"a", "edge"}
	s := NewState(now, f)
	s.SetPlan(&treeplan.Plan{Regions: []string{"a", "b"}})
	if got := s.Survey(now).Outside(watched); got != nil {
		t.Errorf("outside without a cordon: %v", got)
	}
	if err := s.Cordon(now, "b", true); err != nil {
		t.Fatal(err)
	}
	v := s.Survey(now)
	summary := TreeSummary(apitypes.StreamTree{Source: "a", Outside: v.Outside(watched)})
	if !slices.Equal(v.Audience(watched), []string{"a"}) || !strings.Contains(summary, "Viewers in b get the stream outside the tree") {
		t.Errorf("audience %v, summary %q", v.Audience(watched), summary)
	}
}
