package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// The keys of the tables are those that the parser accepts, in its order.
func TestFleetFileListsEveryKey(t *testing.T) {
	inManual(t)
	doc := golden.Read(t, "reference/fleet-file.md")
	_, err := fleet.Parse([]byte(`{"x": 1, "regions": [{"x": 1, "origin": {"x": 1}}]}`))
	if err == nil {
		t.Fatal("unknown keys are accepted")
	}
	for what, heading := range map[string]string{"the file": "## Keys", "a region": "## Keys of a region", "a node": "## Keys of a relay"} {
		m := regexp.MustCompile(`unknown key "x" in ` + what + `, which has (.*) \(`).FindStringSubmatch(err.Error())
		if m == nil {
			t.Fatalf("no list of the keys of %s in\n%v", what, err)
		}
		var listed []string
		for _, row := range rows(section(t, doc, heading)) {
			listed = append(listed, strings.Trim(row[0], "`"))
		}
		if known := strings.Split(m[1], ", "); !slices.Equal(known, listed) {
			t.Errorf("fleet-file.md has %v for %s, the parser %v", listed, what, known)
		}
	}
}

// The example is accepted, and has the defaults that the table says.
func TestFleetFileExample(t *testing.T) {
	inManual(t)
	_, rest, _ := strings.Cut(golden.Read(t, "reference/fleet-file.md"), "```json\n")
	example, _, _ := strings.Cut(rest, "```")
	f, err := fleet.Parse([]byte(example))
	if err != nil {
		t.Fatal(err)
	}
	if f.Heartbeat.Seconds() != 2 || f.DownAfter.Seconds() != 6 || f.PerRegion != 2 || f.Selection != "regions" || f.Regions[0].Origin.Cost != 1 {
		t.Errorf("the defaults are %+v", f)
	}
}
