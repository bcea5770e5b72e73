package quicbuild

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestManualListsAllAdditions: the install page has the whole list, and the README has its names.
func TestManualListsAllAdditions(t *testing.T) {
	table := "| it lacks | so |\n|---|---|\n"
	for _, a := range additions {
		table += "| " + a.name + " | " + a.without + " |\n"
	}
	golden.Table(t, "../../docs/start/install.md", "additions", table)
	readme := strings.Join(strings.Fields(golden.Read(t, "../../README.md")), " ")
	for _, name := range Additions() {
		if !strings.Contains(readme, name) {
			t.Errorf("the README does not say that a build by go install lacks %s", name)
		}
	}
}
