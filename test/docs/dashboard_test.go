package docs

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// dashboard is the part of a Grafana dashboard that these tests read.
type dashboard struct {
	Annotations struct{ List []struct{ Expr string } }
	Templating  struct{ List []struct{ Query any } }
	Panels      []struct {
		ID                       int
		Type, Title, Description string
		GridPos                  struct{ X, Y, W, H int }
		Targets                  []struct{ Expr string }
	}
}

func readDashboard(t *testing.T) (d dashboard) {
	t.Helper()
	if err := json.Unmarshal([]byte(golden.Read(t, "../deploy/grafana/moqmesh.json")), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// queries returns each PromQL expression of the dashboard, with what Grafana puts into it.
func (d dashboard) queries() (all []string) {
	for _, p := range d.Panels {
		for _, target := range p.Targets {
			all = append(all, target.Expr)
		}
	}
	for _, a := range d.Annotations.List {
		all = append(all, a.Expr)
	}
	for _, v := range d.Templating.List {
		if q, ok := v.Query.(map[string]any); ok {
			inner, _, _ := strings.Cut(strings.TrimPrefix(fmt.Sprint(q["query"]), "label_values("), "}")
			all = append(all, inner+"}")
		}
	}
	for i, q := range all {
		all[i] = strings.NewReplacer("$__rate_interval", "5m", "$relay", ".+").Replace(q)
	}
	return all
}

var (
	selector = regexp.MustCompile(`\b([a-zA-Z_]\w*)\{([^}]*)\}|\b(moqmesh_\w+)`)
	matcher  = regexp.MustCompile(`(\w+)(?:=~|!~|!=|=)"`)
	grouping = regexp.MustCompile(`\b(?:by|without|on|ignoring) \(([^)]*)\)`)
)

// unknownNames returns the series and labels of an expression that metrics.md does not have.
func unknownNames(known map[string]string, expr string) (unknown []string) {
	there := "`instance`, `job`, `le`" // of any series
	for _, m := range selector.FindAllStringSubmatch(expr, -1) {
		name := strings.TrimSuffix(m[1]+m[3], "_bucket")
		labels, ok := known[name]
		switch {
		case !ok && strings.HasPrefix(name, "moqmesh_"):
			unknown = append(unknown, name)
		case !ok: // of Prometheus, of the process, or of Go
			continue
		}
		there += ", " + labels
		for _, label := range matcher.FindAllStringSubmatch(m[2], -1) {
			if !slices.Contains(strings.Split("`instance`, `job`, "+labels, ", "), "`"+label[1]+"`") {
				unknown = append(unknown, name+" by "+label[1])
			}
		}
	}
	for _, m := range grouping.FindAllStringSubmatch(expr, -1) {
		for label := range strings.SplitSeq(m[1], ",") {
			if !slices.Contains(strings.Split(there, ", "), "`"+strings.TrimSpace(label)+"`") {
				unknown = append(unknown, label+" in "+m[0])
			}
		}
	}
	return unknown
}

// documented returns the labels of each series in metrics.md, which is made from what the programs serve.
func documented(t *testing.T) map[string]string {
	t.Helper()
	labels := make(map[string]string)
	for _, row := range rows(golden.Read(t, "reference/metrics.md")) {
		if name := strings.Trim(row[0], "`"); strings.HasPrefix(name, "moqmesh_") && len(row) == 4 {
			labels[name] = row[2]
		}
	}
	return labels
}

func TestUnknownNames(t *testing.T) {
	known := map[string]string{"moqmesh_a": "`x`, `y`", "moqmesh_b": ""}
	for expr, want := range map[string]string{
		`sum by (x, le) (rate(moqmesh_a_bucket{y="1", job="j"}[5m]))`: "", `up{job="x"} * moqmesh_b`: "",
		`moqmesh_c`: "moqmesh_c", `moqmesh_a{z=~"1"}`: "moqmesh_a by z", `sum by (z) (moqmesh_a)`: "z in by (z)", `moqmesh_b{x="1"}`: "moqmesh_b by x",
	} {
		if got := strings.Join(unknownNames(known, expr), "; "); got != want {
			t.Errorf("unknownNames(%s) = %q, want %q", expr, got, want)
		}
	}
}

// A panel of a series that is not there looks as if all were well.
func TestDashboardNamesSeriesThatExist(t *testing.T) {
	inManual(t)
	d, known := readDashboard(t), documented(t)
	all := d.queries()
	for _, q := range all {
		for _, name := range unknownNames(known, q) {
			t.Errorf("%s is not in metrics.md: %s", name, q)
		}
	}
	if len(all) < 25 {
		t.Errorf("%d queries found", len(all))
	}
}

// Each panel says what to do, and none hides another.
func TestDashboardLayout(t *testing.T) {
	inManual(t)
	ids, taken := make(map[int]bool), make(map[[2]int]string)
	for _, p := range readDashboard(t).Panels {
		if ids[p.ID] || p.Title == "" || p.Type != "row" && (p.Description == "" || len(p.Targets) == 0) {
			t.Errorf("panel %d %q: want an id of its own, a title, a description and a query", p.ID, p.Title)
		}
		ids[p.ID] = true
		for x := p.GridPos.X; x < p.GridPos.X+p.GridPos.W; x++ {
			for y := p.GridPos.Y; y < p.GridPos.Y+p.GridPos.H; y++ {
				if at := [2]int{x, y}; x >= 24 || taken[at] != "" {
					t.Fatalf("%q is over %q, or beyond the edge", p.Title, taken[at])
				} else {
					taken[at] = p.Title
				}
			}
		}
	}
}

// Prometheus understands every query.
func TestDashboardQueriesParse(t *testing.T) {
	inManual(t)
	promtool := testtool.Find(t, "promtool", "apt-get install prometheus")
	var rules strings.Builder
	rules.WriteString("groups:\n  - name: dashboard\n    rules:\n")
	for i, q := range readDashboard(t).queries() {
		expr, err := json.Marshal(q) // is YAML, too
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&rules, "      - { record: query%d, expr: %s }\n", i, expr)
	}
	file := filepath.Join(t.TempDir(), "rules.yaml")
	if err := os.WriteFile(file, []byte(rules.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "check", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
