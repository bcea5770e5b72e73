package simmesh

import (
	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
)

// Configure gives the link the settings of a peer entry other than its URL. Call it before Mesh.Start.
func (l *Link) Configure(e peers.Entry) { l.settings = &e }

// Reconfigure is Configure while the mesh runs.
func (l *Link) Reconfigure(e peers.Entry) {
	l.m.t.Helper()
	l.Configure(e)
	l.from.follow()
}

// Impair sets the line of the link, until Mesh.Heal.
func (l *Link) Impair(line simlink.Line) { l.set(line) }

// Status returns the link as the relay that dials it sees it.
func (l *Link) Status() cluster.LinkStatus {
	l.m.t.Helper()
	for _, s := range l.from.cluster.Links() {
		if !s.Inbound && s.Peer == l.to.url() {
			return s
		}
	}
	l.m.t.Fatalf("%s does not dial %s", l.from.name, l.to.name)
	return cluster.LinkStatus{}
}
