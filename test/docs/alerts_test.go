package docs

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const alertRules = "../deploy/prometheus/alerts.yaml"

// Alerts on a series that is not there are silent for ever.
func TestAlertsNameSeriesThatExist(t *testing.T) {
	inManual(t)
	rules, known, seen := golden.Read(t, alertRules), documented(t), 0
	for _, row := range rows(golden.Read(t, "reference/archive.md") + golden.Read(t, "reference/hls.md") + golden.Read(t, "reference/transcode.md")) {
		if name := strings.Trim(row[0], "`"); strings.HasPrefix(name, "moqmesh_") {
			known[name] = row[1]
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^ +expr: (?:>\n((?: {10}.*\n)+)|(.*))`).FindAllStringSubmatch(rules, -1) {
		seen++
		for _, name := range unknownNames(known, m[1]+m[2]) {
			t.Errorf("%s is not in the manual: %s", name, m[1]+m[2])
		}
	}
	if want := strings.Count(rules, "- alert: "); seen != want || want < 10 {
		t.Errorf("%d expressions found, want %d", seen, want)
	}
}

// What the rules say to made-up series is beside them.
func TestAlertsFire(t *testing.T) {
	inManual(t)
	promtool := testtool.Find(t, "promtool", "apt-get install prometheus")
	for _, args := range [][]string{{"check", "rules", alertRules}, {"test", "rules", "../deploy/prometheus/alerts_test.yaml"}} {
		if out, err := exec.CommandContext(t.Context(), promtool, args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", args[0], err, out)
		}
	}
}
