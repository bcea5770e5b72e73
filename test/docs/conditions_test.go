package docs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestManualListsEveryCondition(t *testing.T) {
	inManual(t)
	var table strings.Builder
	table.WriteString("| code | ended by | severity | meaning | what to do |\n|---|---|---|---|---|\n")
	for _, k := range condition.Kinds {
		fmt.Fprintf(&table, "| `%s` | `%s` | %s | %s | %s |\n", k.Code, k.End(), k.Severity, k.Summary, k.Advice)
	}
	golden.Table(t, "reference/conditions.md", "conditions", table.String())
}

// releasedRules are the rules that covered a condition before there was a series for all, and keep their names.
var releasedRules = map[condition.Code]string{condition.RelayDown: "FleetRelaysDown", condition.StoreDown: "ControlStoreDown"}

func TestEveryConditionHasARule(t *testing.T) {
	inManual(t)
	const mark = "  # Generated from internal/condition by: go test ./test/docs -rewrite\n"
	written, _, _ := strings.Cut(golden.Read(t, alertRules), mark)
	var rules strings.Builder
	rules.WriteString(written + mark + "  - name: moqmesh-conditions\n    rules:\n")
	for _, k := range condition.Kinds {
		if name := releasedRules[k.Code]; name != "" {
			if !strings.Contains(written, "- alert: "+name+"\n") {
				t.Errorf("%s has lost its rule %s", k.Code, name)
			}
			continue
		}
		if k.Code == condition.PublisherGone { // an event: nothing lasts that a gauge could show
			continue
		}
		name := "Condition"
		for _, word := range strings.FieldsFunc(string(k.Code), func(r rune) bool { return r == '.' || r == '_' }) {
			name += strings.ToUpper(word[:1]) + word[1:]
		}
		fmt.Fprintf(&rules, `      - alert: %s
        expr: max without (instance) (moqmesh_control_conditions{code=%q}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: %s"
          description: %q
`, name, k.Code, k.Summary, k.Advice)
	}
	golden.File(t, alertRules, rules.String())
}
