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
	Encoder   encoderURLs       `json:"encoder,omitzero"`
}

// encoderURLs are where the user's own encoder sends a stream, and where that plays. Without an ingest they are empty.
type encoderURLs struct {
	RTMP  string `json:"rtmp"`
	Watch string `json:"watch"`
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
		Health: "http://" + edge.Listen + "/health", Metrics: "http://" + edge.Internal + "/metrics",
		Routes: make(map[string]string), Directory: d.dir, HLS: d.address(false) + d.hlsPath(), Encoder: d.encoder,
	}
	if len(d.doors) > 1 {
		u.Network = d.address(true)
	}
	for _, r := range d.relays {
		u.Routes[r.Name] = "http://" + r.Internal + "/routes"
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
	_, _ = io.WriteString(d.std.Out, u.text(edge.Name))
}

// text ends with what to open.
func (u demoURLs) text(edge string) string {
	var b strings.Builder
	if u.Encoder.RTMP != "" {
		fmt.Fprintf(&b, "\nOBS or ffmpeg on this machine can send to\n  %s\nwhich plays at\n  %s\n", u.Encoder.RTMP, u.Encoder.Watch)
	}
	fmt.Fprintf(&b, "\nKill any relay, in the page or here, and the picture comes over another route:\n  kill -9 $(cat %s/%s.pid)\nCtrl-C ends the demo.\n\n", u.Directory, edge)
	fmt.Fprintf(&b, "    As HLS:      %s\n    Watch it:    %s\n    The fleet:   %s\n", u.HLS, u.Page, u.Status)
	if u.Network != "" {
		fmt.Fprintf(&b, "    On a phone:  %s\n                 (accept the certificate there once)\n", u.Network)
	}
	return b.String() + "\n"
}
