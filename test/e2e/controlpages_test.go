//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/web"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// deskFleet is a fleet of two regions whose time the test moves, as the pages show it.
type deskFleet struct {
	mu      sync.Mutex
	now     time.Time
	state   *fleet.State
	kicked  bool
	silent  map[string]bool
	severed string      // the relay without a link; "" = none
	busy    string      // the relay that is full; "" = none
	asked   []time.Time // when the status page was fetched
	name    string      // of the account and its stream; "" = short ones
	rotated bool        // the operator's key was replaced
	refuses bool        // the status page, as to an address that asks too often
	api     *httptest.Server
}

func newDeskFleet(t *testing.T) *deskFleet {
	t.Helper()
	d := &deskFleet{now: time.Now().Add(-10 * time.Minute), silent: make(map[string]bool)}
	d.begin(t)
	d.pass(t, 10*time.Minute)
	return d
}

// begin starts the API anew, with other names in its fleet file.
func (d *deskFleet) begin(t *testing.T, names ...string) {
	t.Helper()
	text, err := os.ReadFile(testtool.Root("internal/fleet/testdata/two.json"))
	if err != nil {
		t.Fatal(err)
	}
	f, err := fleet.Parse([]byte(strings.NewReplacer(names...).Replace(string(text))))
	if err != nil {
		t.Fatal(err)
	}
	d.state = fleet.NewState(d.now, f)
}

// pass lets time pass, in which the agents beat.
func (d *deskFleet) pass(t *testing.T, length time.Duration) {
	t.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	for end := d.now.Add(length); d.now.Before(end); d.now = d.now.Add(time.Second) {
		for i, id := range []string{"east-origin", "east-edge1", "west-origin", "west-edge1"} {
			if d.silent[id] {
				continue
			}
			cpu, sessions := 0.1+float64(i)/7, i*40+int(d.now.Unix()/7%13)
			b := heartbeat.Beat{Node: id, Seq: 1, RelayOK: true, CPU: &cpu, Mem: &cpu, Sessions: sessions, SendMbps: float64(50 + d.now.Unix()/11%29), Admission: &heartbeat.Admission{Enabled: true, Busy: cpu, Saturated: id == d.busy}}
			if id == d.severed {
				b.RelayLinks = new(int)
				b.RelayTrouble = "no link to https://origin.east.example.com/: " + strings.Repeat("no-recent-network-activity", 5)
			}
			if id == "west-origin" {
				b.Links = []heartbeat.PeerLink{{URL: "https://origin.east.example.com/", Up: true, RTTms: 81.2, Mbps: &b.SendMbps, Loss: new(float64)}}
			}
			if strings.HasSuffix(id, "origin") {
				b.Publishers = map[string]int{"tn_4f1c22": 2, "tn_90ab31": 1}
			}
			if _, err := d.state.Beat(d.now, b); err != nil {
				t.Error(err)
			}
		}
		d.state.Advance(d.now)
	}
}

func (d *deskFleet) Admits(key string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return key == "ok_test" && !d.rotated
}

func (d *deskFleet) Fleet(time.Time) (fleet.Overview, map[string][]fleet.Sample, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state.Overview(d.now), d.state.History(), true
}

func (d *deskFleet) read(time.Time) (fleet.Status, map[string][]fleet.Sample, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state.Status(d.now), d.state.History(), true
}

func (d *deskFleet) Tokens(context.Context, web.Search) ([]web.Token, bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := []web.Token{{ID: "pub", Scope: "tn_4f1c22", Stream: "st_keynote", Namespace: d.name, Publisher: true, Nodes: []string{"east-origin"}, Expires: d.now.Add(time.Hour)}}
	if !d.kicked {
		all = append(all, web.Token{ID: "v1", Scope: "tn_4f1c22", Stream: "st_keynote", Subject: "vw_1f00a2", Nodes: []string{"west-edge1"}, Expires: d.now.Add(time.Minute)})
	}
	return all, false, nil
}

func (d *deskFleet) Cordon(_ context.Context, node string, on bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state.Cordon(d.now, node, on)
}

// Streams and Accounts are for the map.
func (d *deskFleet) Streams(string) []web.Stream {
	return []web.Stream{{ID: "st_keynote", Scope: "tn_4f1c22", Namespace: "keynote", Sessions: map[string]int{"east-origin": 1, "west-edge1": 1}}}
}

func (d *deskFleet) Accounts(context.Context) map[string]string {
	return map[string]string{"tn_4f1c22": cmp.Or(d.name, "Studio Nord")}
}

func (d *deskFleet) Kick(context.Context, string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.kicked = true
	return nil
}

func (d *deskFleet) serve(t *testing.T) string {
	mux := http.NewServeMux()
	status := web.StatusPage{Name: "Example Live", Read: func(now time.Time) (fleet.Status, map[string][]fleet.Sample, bool) {
		d.mu.Lock()
		d.asked = append(d.asked, now)
		d.mu.Unlock()
		return d.read(now)
	}}.Shared()
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, r *http.Request) {
		d.mu.Lock()
		refuses := d.refuses
		d.mu.Unlock()
		if refuses {
			http.Error(w, "too many calls", http.StatusTooManyRequests)
			return
		}
		status.ServeHTTP(w, r)
	})
	mux.Handle("/operator", web.Operator("Example Live", d))
	mux.Handle("/operator/", web.Operator("Example Live", d))
	d.api = httptest.NewServer(mux)
	t.Cleanup(d.api.Close)
	return d.api.URL
}

// looks leaves screenshots of a page: light, dark and as a phone shows it, where nothing
// may stick out.
func looks(t *testing.T, b *testbrowser.Browser, p testbrowser.Page, name string) {
	t.Helper()
	for _, look := range []struct {
		scheme string
		width  int64
	}{{"light", 1280}, {"dark", 1280}, {"light", 360}, {"dark", 360}} {
		p.Emulate(t, look.scheme, look.width)
		fits(t, p, name, look.width)
		p.Screenshot(t, fmt.Sprintf("%s-%s-%d", name, look.scheme, look.width))
	}
}

// fits checks that nothing sticks out of a page or its cells.
func fits(t *testing.T, p testbrowser.Page, name string, width int64) {
	t.Helper()
	var wide int64
	if p.Evaluate(t, "document.documentElement.scrollWidth", &wide); wide > width {
		t.Errorf("%s is %d pixels wide on a screen of %d", name, wide, width)
	}
	var faults []string
	if p.Evaluate(t, layoutFaults, &faults); len(faults) > 0 {
		t.Errorf("%s on a screen of %d: %q", name, width, faults)
	}
}

// layoutFaults finds the buttons that break a word, and the cells whose text runs out of them.
const layoutFaults = `[
	...[...document.querySelectorAll("button")].filter((button) => [...button.textContent.matchAll(/\S+/g)].some(({ index, 0: word }) => {
		const range = new Range();
		range.setStart(button.firstChild, index);
		range.setEnd(button.firstChild, index + word.length);
		return range.getClientRects().length > 1;
	})).map((button) => "broken: " + button.textContent),
	...[...document.querySelectorAll("tbody th, td, .relay")].filter((cell) => cell.scrollWidth > cell.clientWidth + 1).map((cell) => "runs over: " + cell.innerText),
]`

// textOf is the page as people read it.
const textOf = `document.querySelector("main").innerText`

// TestStatusPage follows an outage in Chromium, without a reload of the page, which then reads like a
// fresh one. While it cannot follow, it says why.
func TestStatusPage(t *testing.T) {
	t.Parallel()
	b, d := testbrowser.Shared(t), newDeskFleet(t)
	site := d.serve(t)
	p := b.OpenURL(t, "status", site+"/status")
	p.Become(t, `document.getElementById("headline").textContent === "All relays work"`)
	p.Evaluate(t, `window.same = true`, nil)
	d.mu.Lock()
	d.silent["west-edge1"] = true
	d.mu.Unlock()
	d.pass(t, 20*time.Second)
	p.Become(t, `document.getElementById("headline").textContent === "Working, but 1 of 4 relays is down"`)
	p.Become(t, `document.querySelector(".events").innerText.includes("west-edge1 has been down for")`)
	d.mu.Lock()
	for i := range d.asked[1:] {
		if after := d.asked[i+1].Sub(d.asked[i]); testtool.Long && after < 4900*time.Millisecond {
			t.Errorf("the page asks again after %v, want 5 s", after)
		}
	}
	d.mu.Unlock()
	var followed, fresh string
	p.Evaluate(t, textOf, &followed)
	p.Become(t, `window.same === true`)
	b.OpenURL(t, "status-again", site+"/status").Evaluate(t, textOf, &fresh)
	if followed != fresh {
		t.Errorf("the page that followed says\n%s\nand a fresh one\n%s", followed, fresh)
	}
	looks(t, b, p, "status")
	refuse := func(on bool) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.refuses = on
	}
	refuse(true)
	p.Become(t, textOf+`.includes("The control API refuses this page (status 429): this is how it was then.")`)
	refuse(false)
	p.Become(t, `!document.body.hasAttribute("data-stale") && !`+textOf+`.includes("this is how it was then")`)
	d.api.CloseClientConnections()
	d.api.Close()
	p.Become(t, textOf+`.includes("The control API does not answer: this is how it was then.")`)
	looks(t, b, p, "status-without-api")
}

// TestOperatorPage cordons and kicks by the buttons.
func TestOperatorPage(t *testing.T) {
	t.Parallel()
	b, d := testbrowser.Shared(t), newDeskFleet(t)
	p := b.OpenURL(t, "operator", strings.Replace(d.serve(t), "http://", "http://operator:ok_test@", 1)+"/operator")
	p.Evaluate(t, `document.getElementById("cordon-west-edge1").click()`, nil)
	p.Become(t, `document.getElementById("cordon-west-edge1")?.textContent === "Open to new viewers"`)
	p.Evaluate(t, `document.getElementById("kick-v1").click()`, nil)
	p.Become(t, `document.getElementById("kick-pub") && !document.getElementById("kick-v1")`)
	p.Evaluate(t, `window.same = true; document.getElementById("of").value = "tn_9"; document.getElementById("cordon-east-edge1").focus()`, nil)
	d.mu.Lock()
	d.silent["west-origin"], d.severed = true, "east-edge1"
	d.mu.Unlock()
	d.pass(t, 20*time.Second)
	p.Become(t, `window.same && `+textOf+`.includes("west-origin is down: no heartbeat")`)
	p.Become(t, `document.activeElement.id === "cordon-east-edge1"`)
	p.Become(t, textOf+`.includes("No link to https://origin.east.example.com/")`)
	p.Become(t, `document.getElementById("of").value === "tn_9"`)
	looks(t, b, p, "operator")
	d.mu.Lock()
	d.rotated = true
	d.mu.Unlock()
	p.Become(t, textOf+`.includes("no longer takes the operator key that you gave: this is how it was then. To log in again, reload the page")`)
}
