package democmd

import (
	"context"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// openLinks opens a wire, which the page can cut, for each link that the control API will give to the relays.
func (d *demoRun) openLinks(fleetFile plan.Layers) error {
	_, content, err := fleetFile.File(plan.FleetPart)
	if err != nil {
		return err
	}
	file, err := fleet.Parse(content)
	if err != nil {
		return err
	}
	d.mesh.CutFor = demoAgain
	for _, r := range d.relays {
		peers, _ := fleet.NewState(time.Now(), file).Mesh(r.URL)
		if err := d.link(r, peers); err != nil {
			return err
		}
	}
	d.reportsPort, err = net.Listen("tcp", "127.0.0.1:0")
	return err
}

// link opens the wires from a relay to its peers, and the proxies that hide the wires from the control API.
func (d *demoRun) link(r *demoRelay, peers []fleet.Peer) (err error) {
	for _, p := range peers {
		proxy, err := udpproxy.Listen(udpproxy.Config{Server: d.relay(p.ID).Listen})
		if err != nil {
			return err
		}
		w := &demo.Wire{Proxy: proxy, From: r.Name, To: p.ID, Spare: p.Spare}
		d.mesh.Wires = append(d.mesh.Wires, w)
		r.wires = append(r.wires, w)
	}
	routes := "http://" + r.Internal + "/routes"
	d.mesh.Relays = append(d.mesh.Relays, demo.Relay{
		ID: r.Name, Region: r.region, Edge: r.edge, Transit: r.Name == hub, Viewer: r.Name == viewerRelay, Routes: routes,
	})
	r.agentPort, err = net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	r.peersPort, err = net.Listen("tcp", "127.0.0.1:0")
	return err
}

// runLinks runs the wires, and the proxies of each relay.
func (d *demoRun) runLinks(ctx context.Context, tasks *errgroup.Group) {
	for _, w := range d.mesh.Wires {
		tasks.Go(func() error { return w.Run(ctx) })
	}
	tasks.Go(func() error { return demo.ServeReports(ctx, d.reportsPort, d.api, d.mesh.Wires) })
	for _, r := range d.relays {
		tasks.Go(func() error { return demo.ServeAdmin(ctx, r.agentPort, r.Admin, d.mesh.Wires) })
		tasks.Go(func() error { return demo.ServePeers(ctx, r.peersPort, d.api, r.wires) })
	}
}

func (d *demoRun) closeLinks() {
	for _, w := range d.mesh.Wires {
		w.Close()
	}
	ports := []net.Listener{d.reportsPort}
	for _, r := range d.relays {
		ports = append(ports, r.agentPort, r.peersPort)
	}
	for _, port := range ports {
		if port != nil {
			_ = port.Close() // it may have been served, and closed
		}
	}
}
