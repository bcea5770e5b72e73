// Package democmd is "moqmesh demo", which runs a small fleet on one machine.
package democmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Command is "moqmesh demo".
var Command = cli.Command{Name: "demo", Summary: "run a small fleet on this machine, and a page to watch it", Main: demoMain}

const demoAbout = `
Runs a small fleet as processes on this machine: two regions with an origin and an
edge relay each, a hub between them, an agent beside each relay, the control API, a
publisher of a short film, a viewer in the other region, and a page that plays the film
from the nearest edge. It draws the mesh with the routes of the film: click a relay to
kill it or a link to cut it, or drag a price and see the film take the cheapest way.
An archive records the film, so that you can rewind it, and an HLS server serves it.
You can publish your camera there, too. An ingest takes RTMP from your own encoder,
which is transcoded if ffmpeg is installed. Configuration files, logs and recordings
are in a folder that is deleted when you stop the demo with Ctrl-C.

Only this machine can open the page, unless you set --listen.
`

// demoAgain is how long a part that was killed stays away, and a link stays cut.
const demoAgain = 10 * time.Second

// demoRun is one run of the demo.
type demoRun struct {
	self, bin    string         // this program, and the folder of the others
	dir          string         // of the configuration files and logs
	host         string         // address of the relays
	doors        []net.Listener // of the page: for this machine and, if they are let in, for others
	relays       []*demoRelay
	api, metrics string       // addresses of the control API
	reportsPort  net.Listener // the proxy through which the agents reach the control API
	plan         plan.Plan
	archive, hls plan.Service
	ingest       plan.Service
	transcoder   plan.Service
	encoder      encoderURLs
	runner       parts.Runner
	viewer       parts.Part
	mesh         demo.Mesh
	camera       *demo.Camera
	asJSON       bool
	verbose      bool
	std          cli.Streams
	notices      io.Writer // standard error, one writer at a time
}

// demoMain is "moqmesh demo".
func demoMain(ctx context.Context, args []string, std cli.Streams) int {
	d := demoRun{std: std, relays: demoRelays(), host: "127.0.0.1", notices: launch.OneByOne(std.Err)}
	f := cli.NewFlags("moqmesh demo", "", demoAbout)
	f.BoolVar(&d.asJSON, "json", false, "print the URLs as one line of JSON")
	f.StringVar(&d.bin, "bin", "", "`FOLDER` of the other programs (default: the one of this program)")
	f.BoolVar(&d.verbose, "verbose", false, "also print the configuration files, and all logs to standard error")
	page := f.String("page", "127.0.0.1:0", "`ADDRESS` of the page on this machine")
	listen := f.String("listen", "", "let phones and other machines watch too, at this `ADDRESS` of this machine, such as 192.168.1.20 or 192.168.1.20:8443; 0.0.0.0 = its address in the local network")
	_, err := f.ParseArgs(args, 0)
	var network netip.AddrPort
	if err == nil && f.Given("listen") {
		if network, err = demoNetwork(f, *listen); err == nil {
			d.host = network.Addr().String()
		}
	}
	if err == nil && runtime.GOOS == "windows" {
		err = errors.New("the demo runs relays, which need Linux or macOS")
	}
	if err == nil {
		err = d.prepare(*page, network)
		defer os.RemoveAll(d.dir)
		defer d.close()
	}
	if err == nil {
		err = d.run(ctx)
	}
	return cli.Report(std, "moqmesh demo", err)
}

// prepare finds programs and addresses, and writes the configuration files.
func (d *demoRun) prepare(page string, network netip.AddrPort) (err error) {
	if d.self, err = os.Executable(); err != nil {
		return err
	}
	if d.bin == "" {
		d.bin = filepath.Dir(d.self)
	}
	if err = d.openPage(page, network); err != nil {
		return err
	}
	if d.dir, err = os.MkdirTemp("", "moqmesh-demo-"); err != nil {
		return err
	}
	return d.layOut()
}

// run runs everything until ctx ends, or a part of it does.
func (d *demoRun) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	d.runner = parts.Runner{
		Bin: d.bin, Dir: d.dir, Logs: d.dir, Failed: fail, Policy: launch.Service{Notices: d.notices, Again: demoAgain},
		Echo: func(parts.Part) io.Writer {
			if d.verbose {
				return d.notices
			}
			return nil
		},
	}
	tasks, running := errgroup.WithContext(ctx)
	d.runLinks(running, tasks)
	tasks.Go(func() error {
		defer d.runner.Stop()
		return d.serve(running)
	})
	err := tasks.Wait()
	if err = cmp.Or(context.Cause(ctx), err); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil // interrupted
}

// serve starts the parts, and serves the page until ctx ends.
func (d *demoRun) serve(ctx context.Context) error {
	d.say("Starting a control API, five relays, the media services, a publisher and a viewer. Their configuration and logs are in\n%s until the end.\n", d.dir)
	if err := d.startFleet(ctx); err != nil {
		return err
	}
	stream, err := d.openStream(ctx)
	if err != nil {
		return err
	}
	if err := d.startServices(ctx); err != nil {
		return err
	}
	if _, err := d.runner.Start(parts.Part{Name: "publisher", File: "publisher", Program: d.self, Command: "demo-publisher"}); err != nil {
		return err
	}
	audience := d.viewerRunner()
	defer audience.Stop()
	if _, err := audience.Start(d.viewer); err != nil {
		return err
	}
	d.print()
	return d.servePage(ctx, stream)
}

// start starts parts, and waits until they are ready.
func (d *demoRun) start(ctx context.Context, all ...parts.Part) error {
	stage, err := d.runner.Start(all...)
	if err != nil {
		return err
	}
	return stage.Await(ctx)
}

// startFleet starts the control API, then the agents, then the relays, which need the
// accounts that their agents fetch.
func (d *demoRun) startFleet(ctx context.Context) error {
	api := parts.Part{Name: "control API", File: "control", Program: "moqmesh-control", Command: "serve", Ready: launch.Serves("http://" + d.metrics + "/health")}
	if err := d.start(ctx, api); err != nil {
		return err
	}
	d.say("The control API is ready.\n")
	var agents, relays []parts.Part
	for _, r := range d.relays {
		agents = append(agents, parts.Part{
			Name: r.Name + "'s agent", File: r.Name + "-agent", Program: "moqmesh-meter", Ready: launch.FileExists(d.file(state.ScopeFile(r.Name))),
		})
		relays = append(relays, parts.Part{
			Name: r.Name, File: r.Name, Program: "moqmesh-relay", Ready: launch.Serves("http://" + r.Listen + "/ready"),
			Kill: r.kill, Env: []string{fmt.Sprintf("GOMEMLIMIT=%dMiB", demoRelayMB)},
		})
	}
	if err := d.start(ctx, agents...); err != nil {
		return err
	}
	if err := d.start(ctx, relays...); err != nil {
		return err
	}
	d.say("The relays are ready.\n")
	return nil
}
