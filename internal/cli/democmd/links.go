package democmd

import (
	"context"
	"fmt"
	"net"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
)

// link gives a relay the links that the control API would, each over a wire that the page can cut. It returns them as
// entries of cluster.connect.
func (d *demoRun) link(r *demoRelay, state *fleet.State) (entries string, err error) {
	list, _ := state.Mesh("https://" + r.public)
	for _, p := range list {
		proxy, err := udpproxy.Listen(udpproxy.Config{Server: d.relay(p.ID).public})
		if err != nil {
			return "", err
		}
		w := &demo.Wire{Proxy: proxy, From: r.name, To: p.ID, Spare: p.Spare}
		d.mesh.Wires = append(d.mesh.Wires, w)
		entries += fmt.Sprintf("  { url = \"moqt://%s/\", cost = %d, upstream = %v },  # to %s\n", w.Addr(), p.Cost, p.Upstream, p.ID)
	}
	d.mesh.Relays = append(d.mesh.Relays, demo.Relay{ID: r.name, Region: r.region, Edge: r.edge, Routes: "http://" + r.internal + "/routes"})
	r.agentPort, err = net.Listen("tcp", "127.0.0.1:0")
	return entries, err
}

// runLinks runs the wires, and the ports at which agents reach their relays.
func (d *demoRun) runLinks(ctx context.Context, parts *errgroup.Group) {
	for _, w := range d.mesh.Wires {
		parts.Go(func() error { return w.Run(ctx) })
	}
	for _, r := range d.relays {
		parts.Go(func() error { return demo.ServeAdmin(ctx, r.agentPort, r.admin, d.mesh.Wires) })
	}
}

func (d *demoRun) closeLinks() {
	for _, w := range d.mesh.Wires {
		w.Close()
	}
	for _, r := range d.relays {
		if r.agentPort != nil {
			_ = r.agentPort.Close() // it may have been served, and closed
		}
	}
}
