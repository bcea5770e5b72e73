package main

import (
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

	"github.com/moqmesh/moqmesh/internal/demo"
)

const demoAbout = `
Runs a small fleet as processes on this machine: two regions with an origin and an
edge relay each, an agent beside each relay, the control API, a publisher of a short
film, and a page that plays it from the nearest edge. It draws the mesh with the route
of the film: click a relay to kill it, or a link to cut it. An archive records the film,
so that you can rewind it, and an HLS server serves it. You can publish your camera
there, too. Configuration files, logs and recordings are in a folder that is deleted
when you stop the demo with Ctrl-C.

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
	api, metrics string // addresses of the control API
	certificate  string // SHA-256 of the relays'
	services     demoServices
	mesh         demo.Mesh
	camera       *demo.Camera
	asJSON       bool
	verbose      bool
	std          streams
	notices      io.Writer // standard error, one writer at a time
}

// demoMain is "moqmesh demo".
func demoMain(ctx context.Context, args []string, std streams) int {
	d := demoRun{std: std, relays: demoRelays(), host: "127.0.0.1", notices: demo.OneByOne(std.err)}
	f := newFlags("moqmesh demo", "", demoAbout)
	f.BoolVar(&d.asJSON, "json", false, "print the URLs as one line of JSON")
	f.StringVar(&d.bin, "bin", "", "`FOLDER` of the other programs (default: the one of this program)")
	f.BoolVar(&d.verbose, "verbose", false, "also print the configuration files, and all logs to standard error")
	page := f.String("page", "127.0.0.1:0", "`ADDRESS` of the page on this machine")
	listen := f.String("listen", "", "let phones and other machines watch too, at this `ADDRESS` of this machine, such as 192.168.1.20 or 192.168.1.20:8443; 0.0.0.0 = its address in the local network")
	_, err := f.parse(args, 0)
	var network netip.AddrPort
	if err == nil && f.given("listen") {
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
	return report(std, "moqmesh demo", err)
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
	parts, ctx := errgroup.WithContext(ctx)
	start := func(p demo.Process) { parts.Go(func() error { return p.Run(ctx) }) }
	d.runLinks(ctx, parts)
	parts.Go(func() error {
		d.say("Starting a control API, four relays, an archive, an HLS server and a publisher. Their configuration and logs are in\n%s until the end.\n", d.dir)
		if err := d.startFleet(ctx, start); err != nil {
			return err
		}
		stream, err := d.openStream(ctx)
		if err != nil {
			return err
		}
		if err := d.startServices(ctx, start); err != nil {
			return err
		}
		publisher, err := d.process("publisher", "publisher", d.self, "demo-publisher", d.file("publisher.toml"))
		if err != nil {
			return err
		}
		start(publisher)
		d.print()
		return d.servePage(ctx, stream)
	})
	if err := parts.Wait(); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil // interrupted while it started
}

// process describes a part of the demo, whose log and process id are in files called after it.
func (d *demoRun) process(name, file, program string, args ...string) (demo.Process, error) {
	var also io.Writer
	if d.verbose {
		also = d.notices
	}
	log, err := demo.CreateLog(d.file(file+".log"), also)
	return demo.Process{
		Name: name, Program: program, Args: args, PIDFile: d.file(file + ".pid"), Log: log, Notices: d.notices, Again: demoAgain,
	}, err
}

// startFleet starts the control API, then the agents, then the relays, which need the
// accounts that their agents fetch.
func (d *demoRun) startFleet(ctx context.Context, start func(demo.Process)) error {
	api, err := d.process("control API", "control", filepath.Join(d.bin, "moqmesh-control"), "serve", d.file("control.toml"))
	if err != nil {
		return err
	}
	start(api)
	if err := demo.AwaitReady(ctx, "http://"+d.metrics+"/health"); err != nil {
		return api.Explain(fmt.Errorf("control API: %w", err))
	}
	d.say("The control API is ready.\n")
	agents, relays := make([]demo.Process, len(d.relays)), make([]demo.Process, len(d.relays))
	for i, r := range d.relays {
		if agents[i], err = d.process(r.name+"'s agent", r.name+"-agent", filepath.Join(d.bin, "moqmesh-meter"), d.file(r.name+"-agent.toml")); err != nil {
			return err
		}
		if relays[i], err = d.process(r.name, r.name, filepath.Join(d.bin, "moqmesh-relay"), d.file(r.name+".toml")); err != nil {
			return err
		}
		relays[i].Kill = r.kill
		relays[i].Env = []string{fmt.Sprintf("GOMEMLIMIT=%dMiB", demoRelayMB)}
		start(agents[i])
	}
	for i, r := range d.relays {
		if err := demo.AwaitFile(ctx, d.file(r.name+".scope.json")); err != nil {
			return agents[i].Explain(fmt.Errorf("%s's agent: %w", r.name, err))
		}
		start(relays[i])
	}
	for i, r := range d.relays {
		if err := demo.AwaitReady(ctx, "http://"+r.public+"/ready"); err != nil {
			return relays[i].Explain(fmt.Errorf("%s: %w", r.name, err))
		}
	}
	d.say("The relays are ready.\n")
	return nil
}
