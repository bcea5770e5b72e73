package democmd

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/demo"
)

// demoURLs is where things are, as --json prints them.
type demoURLs struct {
	Page      string            `json:"page"`
	Network   string            `json:"network,omitempty"` // the page for other devices
	HLS       string            `json:"hls"`               // the film
	Status    string            `json:"status"`
	Operator  string            `json:"operator"`
	API       string            `json:"api"`
	Health    string            `json:"health"`  // of the first edge
	Metrics   string            `json:"metrics"` // likewise
	Routes    map[string]string `json:"routes"`  // by relay
	Directory string            `json:"directory"`
}

// say tells a person how far it is.
func (d *demoRun) say(format string, args ...any) {
	if !d.asJSON {
		fmt.Fprintf(d.std.Out, format, args...)
	}
}

// print tells where everything is.
func (d *demoRun) print() {
	api, edge := "http://"+d.api, d.relays[1]
	u := demoURLs{
		Page: d.address(false), Status: api + "/status", Operator: api + "/operator", API: api + "/v1/openapi.json",
		Health: "http://" + edge.public + "/health", Metrics: "http://" + edge.internal + "/metrics",
		Routes: make(map[string]string), Directory: d.dir, HLS: d.address(false) + d.hlsPath(),
	}
	if len(d.doors) > 1 {
		u.Network = d.address(true)
	}
	for _, r := range d.relays {
		u.Routes[r.name] = "http://" + r.internal + "/routes"
	}
	if d.asJSON {
		_ = json.NewEncoder(d.std.Out).Encode(u)
		return
	}
	if u.Network != "" && cli.IsTerminal(d.std.Out) {
		if code, err := demo.QR(u.Network); err == nil {
			d.say("\n%s", code)
		}
	}
	_, _ = io.WriteString(d.std.Out, u.text(edge.name))
}

// text ends with what to open.
func (u demoURLs) text(edge string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\nKill any relay, in the page or here, and the picture comes over another route:\n  kill -9 $(cat %s/%s.pid)\nCtrl-C ends the demo.\n\n", u.Directory, edge)
	fmt.Fprintf(&b, "    As HLS:      %s\n    Watch it:    %s\n    The fleet:   %s\n", u.HLS, u.Page, u.Status)
	if u.Network != "" {
		fmt.Fprintf(&b, "    On a phone:  %s\n                 (accept the certificate there once)\n", u.Network)
	}
	return b.String() + "\n"
}
