//go:build e2e && long

package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestDemoMesh drags the price up and down, cuts the link that brings the film and kills the origin of home, and checks
// the pauses that the page counts. It has to see both faults before they heal, so it wants an idle machine. The README's
// picture is the top of its screenshot demo-origin-killed.
func TestDemoMesh(t *testing.T) {
	b := testbrowser.Shared(t)
	demo, urls := startDemo(t, exec.Command(testproc.Program(t, "moqmesh"), "demo", "--json"))
	p := b.OpenURL(t, "demo", urls.Page)
	p.Emulate(t, "light", 1040)
	p.Become(t, routeShown+`.startsWith("eu-origin →")`)
	goesOn(t, p)
	if _, pause := dragPrice(t, p); pause > 1000 {
		t.Errorf("the video paused for %.0f ms while the tree changed, want 1,000 at most", pause)
	}
	p.Press(t, "Home")
	p.Become(t, directInUse+` && !`+hubInUse+` && `+costShown+`.includes("$0.01 a gigabyte.")`)
	p.Evaluate(t, `document.activeElement.blur()`, nil)
	var well string
	p.Evaluate(t, routeShown, &well)
	stations := strings.Split(well, " → ")
	from, edge := stations[len(stations)-2], stations[len(stations)-1]
	after := func(name string) {
		goesOn(t, p)
		var pause float64
		var route string
		p.Evaluate(t, `parseFloat(document.getElementById("pause").textContent)`, &pause)
		p.Evaluate(t, routeShown, &route)
		t.Logf("%s: longest pause %.0f ms, route %s", name, pause, route)
		if pause > 3000 {
			t.Errorf("%s: the video paused for %.0f ms of a fault of 10 s, want 3,000 at most", name, pause)
		}
		p.Screenshot(t, "demo-"+name)
	}

	strike(t, p, "cut/"+edge+"/"+from)
	p.Become(t, routeShown+`.endsWith("-edge") && `+routeShown+` !== `+quote(well))
	after("link-cut")
	p.Become(t, `!document.querySelector(".link.cut, .link.down") && `+routeShown+`.startsWith("eu-origin →")`)

	strike(t, p, "kill/eu-origin")
	p.Become(t, routeShown+`.startsWith("us-origin →")`)
	after("origin-killed")
	endDemo(t, demo, urls)
}
