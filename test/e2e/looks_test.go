//go:build e2e

package e2e

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	model "github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// TestPagesInEveryState: whatever befalls the relays, nothing sticks out of the pages of the control API,
// and each says what is the matter.
func TestPagesInEveryState(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	for _, tt := range []struct {
		name     string
		does     func(t *testing.T, d *deskFleet)
		headline string
		notice   string // on both pages
	}{
		{"well", func(*testing.T, *deskFleet) {}, "All relays work", ""},
		{"edge-down", func(t *testing.T, d *deskFleet) {
			d.silent["west-edge1"] = true
			d.pass(t, 20*time.Second)
		}, "Working, but 1 of 4 relays is down", fleet.Silent.Advice()},
		{"origin-down", func(t *testing.T, d *deskFleet) {
			d.silent["east-origin"] = true
			d.pass(t, 20*time.Second)
		}, "Publishers connect to east-origin, which is down", "east-origin is down: no heartbeat"},
		{"cordoned", func(t *testing.T, d *deskFleet) {
			if err := d.Cordon(t.Context(), "west-edge1", true); err != nil {
				t.Error(err)
			}
			d.pass(t, 20*time.Second)
		}, "Working, but 1 of 4 relays is closed to new viewers", "west-edge1 is closed to new viewers by an operator"},
		{"full", func(t *testing.T, d *deskFleet) {
			d.busy = "west-edge1"
			d.pass(t, 20*time.Second)
		}, "Working, but 1 of 4 relays is full", "Current viewers stay. If it lasts, add relays."},
		{"cut-off", func(t *testing.T, d *deskFleet) {
			d.severed = "west-edge1"
			d.pass(t, 20*time.Second)
		}, "Working, but 1 of 4 relays is down", "west-edge1 is down: nothing to pull from"},
		{"first-minute", func(t *testing.T, d *deskFleet) {
			d.begin(t)
			d.pass(t, 40*time.Second)
		}, "All relays work", ""},
		{"no-report", func(t *testing.T, d *deskFleet) { d.begin(t) }, "Waiting for the relays to report", ""},
		{"long-names", func(t *testing.T, d *deskFleet) {
			long := strings.Repeat("a-long-name-", 5) + "x"
			d.name = strings.Repeat("Longname", 25)
			d.silent["west-edge1"] = true // it is called otherwise now
			d.begin(t, "west-edge1", long, `"West"`, `"`+strings.Repeat("Westernmost", 9)+`"`)
			d.pass(t, 40*time.Second)
		}, "Working, but 1 of 4 relays is down", ": never heard from"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := newDeskFleet(t)
			tt.does(t, d)
			site := d.serve(t)
			for name, address := range map[string]string{"status": site + "/status", "operator": strings.Replace(site, "http://", "http://operator:ok_test@", 1) + "/operator"} {
				p := b.OpenURL(t, name, address)
				var headline, all string
				p.Evaluate(t, `document.getElementById("headline").textContent`, &headline)
				p.Evaluate(t, textOf, &all)
				if headline != tt.headline || !strings.Contains(all, tt.notice) {
					t.Errorf("%s: %q, want %q, and %q in\n%s", name, headline, tt.headline, tt.notice, all)
				}
				looks(t, b, p, name+"-"+tt.name)
			}
		})
	}
}

// TestMapPage: people reach every relay of the map by the keyboard, and it follows an outage.
func TestMapPage(t *testing.T) {
	t.Parallel()
	b, d := testbrowser.Shared(t), newDeskFleet(t)
	d.severed = "west-edge1"
	p := b.OpenURL(t, "map", strings.Replace(d.serve(t), "http://", "http://operator:ok_test@", 1)+"/operator/map?stream=st_keynote")
	p.Become(t, `[...document.querySelectorAll(".mesh a b")].map((e) => e.innerText).join() === "east-origin,east-edge1,west-origin,west-edge1"`)
	p.Become(t, `[...document.querySelectorAll("[data-way] > .relay b")].map((e) => e.innerText).join() === "east-origin,west-origin,west-edge1"`)
	p.Become(t, textOf+`.includes("81 ms")`)
	looks(t, b, p, "map")
	d.pass(t, 20*time.Second)
	p.Become(t, `document.getElementById("relay-west-edge1").innerText.includes("down")`)
	looks(t, b, p, "map-outage")
}

// TestRoutesPage: the page of links and routes, with links in every state and long names.
func TestRoutesPage(t *testing.T) {
	t.Parallel()
	b, now := testbrowser.Shared(t), time.Now()
	r := topology.Relay{Node: "https://edge1.east.example.com/", Origin: model.NewOrigin(100, model.NewCache(0)), At: now, Status: "https://api.example.com/status"}
	for i, name := range []string{"demo/cam", "tn_4f1c22/keynote/" + strings.Repeat("a-long-name-", 9)} {
		r.Origin.Publish(name, model.NewBroadcast(r.Origin.Cache(), nil))
		r.Links = append(r.Links, cluster.LinkStatus{
			Peer: "https://origin" + strings.Repeat("-of-the-east", 4*i) + ".example.com/", Owners: []peers.Owner{peers.API}, State: cluster.Connected, Since: now.Add(-time.Hour), Attempts: 3,
			Err: "connection refused", Price: 1, HopID: uint64(i + 1), Conn: 7, Proto: "moq-lite-06", Stats: session.Stats{RTT: 12500 * time.Microsecond, BytesSent: 1e9, BytesReceived: 3e7, PacketsSent: 800, PacketsLost: 2},
		})
	}
	r.Links = append(r.Links,
		cluster.LinkStatus{Peer: "https://origin.west.example.com/", Owners: []peers.Owner{peers.Static, peers.Gossip}, State: cluster.Waiting, Since: now.Add(-90 * time.Second), Err: "dial udp 192.0.2.1:443: " + strings.Repeat("no-recent-network-activity", 5), Price: 10},
		cluster.LinkStatus{Peer: "https://origin.south.example.com/", State: cluster.Rejected, Since: now, Err: "401 Unauthorized", Price: 10},
		cluster.LinkStatus{Peer: "192.0.2.7:4443", Inbound: true, State: cluster.Connected, Since: now.Add(-72 * time.Hour), Price: 1, Conn: 11, Proto: "moq-transport-18"})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		q, err := topology.ParseQuery(req.URL.Query())
		if err == nil {
			w.Header().Set("Content-Security-Policy", topology.ContentSecurityPolicy)
			err = topology.Describe(r, q).WriteHTML(w, q)
		}
		if err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	for name, query := range map[string]string{"routes": "", "routes-why": "?why=demo/cam"} {
		p := b.OpenURL(t, name, server.URL+"/routes"+query)
		looks(t, b, p, name)
		p.Become(t, textOf+`.includes("https://origin.west.example.com/ is not connected: dial udp")`)
	}
}
