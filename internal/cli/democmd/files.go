package democmd

import (
	"errors"
	"net"
	"regexp"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// demoRelay is one relay of the demo.
type demoRelay struct {
	plan.Relay
	region    string
	edge      bool         // whether viewers use the relay
	wires     []*demo.Wire // the links that the relay dials
	agentPort net.Listener // the proxy through which the agent reaches the relay
	peersPort net.Listener // the proxy through which the relay reaches the control API
	kill      chan struct{}
}

// demoRelays are two regions, an origin and an edge each, and the hub.
func demoRelays() []*demoRelay {
	var all []*demoRelay
	for _, name := range []string{"eu-origin", "eu-edge", "us-origin", "us-edge", hub} {
		region, role, _ := strings.Cut(name, "-")
		all = append(all, &demoRelay{
			Relay: plan.Relay{Name: name, ID: name}, region: region, edge: role == "edge", kill: make(chan struct{}),
		})
	}
	return all
}

// demoRelayMB is the memory that each relay may use, in MiB: the status page shows how much of it that is.
const demoRelayMB = 512

func (d *demoRun) file(name string) string { return d.plan.Folder.Path(name) }

// write writes the configuration file of a part, and shows it to those who want to see everything.
func (d *demoRun) write(part string, settings plan.Layers) error {
	name, content, err := settings.File(part)
	if err != nil {
		return err
	}
	if d.verbose {
		d.say("# %s\n%s\n", d.file(name), nodeTokens.ReplaceAll(content, []byte("token=…")))
	}
	return d.plan.Folder.Write(name, string(content))
}

// nodeTokens matches the only secrets in the configuration files.
var nodeTokens = regexp.MustCompile(`token=nt_\w+`)

// layOut finds addresses, and writes the keys and the files of the control API, the relays and their agents.
func (d *demoRun) layOut() (err error) {
	d.plan, err = plan.NewLocal(state.Folder(d.dir), d.host)
	if err != nil {
		return err
	}
	if err := d.findAddrs(); err != nil {
		return err
	}
	d.plan.API = "http://" + d.api + "/"
	d.plan.Home = "eu"
	d.plan.Origins = []string{d.relay("eu-origin").URL, d.relay("us-origin").URL}
	d.mesh.Tariff = d.tariff()
	fleetFile := d.fleetFile(d.mesh.Tariff.Prices)
	if err := d.openLinks(fleetFile); err != nil {
		return err
	}
	for _, r := range d.relays {
		if err := d.writeRelay(r); err != nil {
			return err
		}
	}
	api := d.plan.Control(plan.Control{
		Listen: d.api, Internal: d.metrics, PublicURL: d.plan.API, RelayFingerprint: d.plan.Fingerprint,
	}).With(plan.Values{"status_name": "moqmesh demo"})
	return errors.Join(d.write(plan.FleetPart, fleetFile), d.write(plan.ControlPart, api))
}

// writeRelay writes the files of a relay and its agent.
func (d *demoRun) writeRelay(r *demoRelay) error {
	meterKey, err := d.plan.Folder.Read(state.MeterKey)
	if err != nil {
		return err
	}
	r.PeersURL = plan.PeersURL("http://"+r.peersPort.Addr().String()+"/", apitypes.NodeToken(meterKey, r.URL))
	agent := d.plan.Agent(r.Relay).With(plan.Values{
		"admin.url": "http://" + r.agentPort.Addr().String(), "mem_limit_mb": demoRelayMB,
		"api.url": []string{"http://" + d.reportsPort.Addr().String() + "/"},
	})
	return errors.Join(d.write(r.Name, d.plan.Relay(r.Relay)), d.write(r.Name+"-agent", agent))
}

func (d *demoRun) region(id string) plan.Region {
	return plan.Region{ID: id, Origin: d.relay(id + "-origin").Relay, Edges: []plan.Relay{d.relay(id + "-edge").Relay}}
}

func (d *demoRun) relay(name string) *demoRelay {
	for _, r := range d.relays {
		if r.Name == name {
			return r
		}
	}
	panic("the demo has no relay " + name)
}

func (d *demoRun) findAddrs() error {
	public, err := ports.Free(d.host, len(d.relays))
	if err != nil {
		return err
	}
	private := []*string{
		&d.api, &d.metrics, &d.archive.Listen, &d.archive.Internal, &d.hls.Listen, &d.hls.Internal,
		&d.ingest.Listen, &d.ingest.Internal, &d.transcoder.Internal,
	}
	for i, r := range d.relays {
		r.Listen, r.Web = public[i], public[i]
		r.URL = "https://" + r.Listen + "/"
		r.RoutesURL = d.address(true) + "relays/" + r.Name + "/routes"
		private = append(private, &r.Internal, &r.Admin, &r.AgentInternal)
	}
	free, err := ports.Free("127.0.0.1", len(private))
	for i, addr := range free {
		*private[i] = addr
	}
	return err
}
