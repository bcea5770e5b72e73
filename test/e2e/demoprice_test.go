//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// What the page shows of the routes between regions.
const (
	costShown   = `document.getElementById("cost").textContent`
	directInUse = `Boolean(document.querySelector('.route[data-does="cut/us-origin/eu-origin"]'))`
	hubInUse    = `Boolean(document.querySelector('.route[data-does="cut/hub/us-origin"]'))`
)

// watchInUS adds a player that can only use us-edge, and measures its pauses. Its value is the id of the stream.
const watchInUS = `(async () => {
	const { API } = await import("/api.js");
	const { api, stream, camera } = await (await fetch("/config.json")).json();
	const seat = await new API(new URL(api, location.href).href).admit(stream);
	const player = document.createElement("moq-player");
	player.setAttribute("src", seat.relays.find((r) => r.id === "us-edge").url.replace(/\/?$/, "/demo"));
	player.setAttribute("token", seat.token);
	player.setAttribute("certificate", camera.certificate);
	document.getElementById("film").append(player);
	const { Pauses } = await import("/demo/route.js");
	window.far = { player, pauses: new Pauses() };
	far.timer = setInterval(() => far.pauses.take(performance.now(), player.stats.frames), 20);
	return stream;
})()`

// dragPrice makes the direct link dear. The relays move the film to the hub while a viewer behind those links goes on
// watching. It returns the id of the stream, and that viewer's longest pause in milliseconds.
func dragPrice(t *testing.T, p testbrowser.Page) (stream string, pause float64) {
	t.Helper()
	playsOn := func() {
		var frames int
		p.Evaluate(t, `far.player.stats.frames`, &frames)
		p.Become(t, fmt.Sprintf("far.player.stats.frames > %d", frames+25))
	}
	p.Evaluate(t, watchInUS, &stream)
	p.Become(t, directInUse+` && `+costShown+`.includes("$0.03 a gigabyte.")`)
	playsOn()
	p.Evaluate(t, `(far.pauses.longest = 0, document.getElementById("cents").focus())`, nil)
	p.Press(t, "End")
	p.Become(t, hubInUse+` && !`+directInUse+` && `+costShown+`.includes("$0.05 a gigabyte, 67 % less")`)
	playsOn()
	p.Evaluate(t, `(clearInterval(far.timer), far.player.remove(), far.pauses.longest)`, &pause)
	t.Logf("longest pause while the tree changed: %.0f ms", pause)
	p.Screenshot(t, "demo-hub")
	return stream, pause
}

// operatorSeesHub checks the command, the metrics and the pages while the film passes the hub.
func operatorSeesHub(t *testing.T, b *testbrowser.Browser, urls demoURLs, stream string) {
	t.Helper()
	folder := state.Folder(urls.Directory)
	testproc.Eventually(t, "the tree has the hub", func() error {
		tree := exec.Command(testproc.Program(t, "moqmesh"), "fleet", "tree", stream, "--api", urls.Page, "--key-file", folder.Path(state.OperatorKey))
		out, err := tree.CombinedOutput()
		if err == nil && strings.Contains(string(out), "hub (waypoint)") && strings.Contains(string(out), "67 % less") {
			return nil
		}
		return fmt.Errorf("%w: %s", errors.Join(testproc.ErrNotYet, err), out)
	})
	var control struct{ Internal struct{ Listen string } }
	settings, err := folder.Read("control.toml")
	if err = errors.Join(err, toml.Unmarshal([]byte(settings), &control)); err != nil {
		t.Fatal(err)
	}
	for _, series := range []string{`per_hour{routes="planned"} 0.0`, `per_hour{routes="cheapest"} 0.0`, `per_hour{routes="from_home"} 0.0`} {
		testfleet.Await(t, "http://"+control.Internal.Listen+"/metrics", series) // a cost of nothing has no decimals
	}
	if metrics, err := testfleet.Get("http://" + control.Internal.Listen + "/metrics"); err != nil || strings.Contains(metrics, "tree_plans_total 0") {
		t.Errorf("no plan is counted; error: %v", err)
	}
	key, err := folder.Read(state.OperatorKey)
	if err != nil {
		t.Fatal(err)
	}
	operator := strings.Replace(urls.Page, "//", "//"+url.UserPassword("operator", key).String()+"@", 1) + "operator"
	page := b.OpenURL(t, "demo-operator", operator+"/relays")
	page.Become(t, `document.querySelectorAll(".bars rect").length === 3 && document.body.textContent.includes("67 % less than pulling everything")`)
	page.Screenshot(t, "demo-operator")
	page = b.OpenURL(t, "demo-map", operator+"/map?stream="+stream)
	page.Become(t, `document.querySelector(".tree [data-waypoint] b")?.textContent === "hub"`)
	page.Become(t, `/[\d.] back/.test(document.querySelector("[aria-labelledby=planned-title] table")?.textContent)`) // as the agents measure
	page.Become(t, `!document.querySelector(".costs").textContent.includes("127.0.0.1")`)                             // the costs name relays, not the proxies between them
	page.Screenshot(t, "demo-map")
}
