package interop

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testnet"
)

// startHosts starts a mesh with each relay, its publishers and its viewers on a host of their own.
// There is a link for each dial, "dialler-dialled", and no other way; slow says which have a delay.
func startHosts(t *testing.T, plans map[string]plan, slow map[string]time.Duration) (mesh, map[string]*testnet.Link) {
	t.Helper()
	m, hosts, links := newMesh(t, plans), map[string]*testnet.Host{}, map[string]*testnet.Link{}
	for i, r := range m.sorted() {
		h := testnet.NewHost(t, r.name, fmt.Sprintf("10.9.0.%d", i+1))
		_, port, _ := net.SplitHostPort(r.addr)
		hosts[r.name], r.host = h, h
		r.source, r.addr = h.Addr, net.JoinHostPort(h.Addr, port)
	}
	for _, r := range m.sorted() {
		r.insiders = nil
		for name, h := range hosts {
			if name != r.name {
				r.insiders = append(r.insiders, h.Addr)
			}
		}
		for _, d := range r.plan.dials {
			to, _, _ := strings.Cut(d, "?")
			pair := r.name + "-" + to
			links[pair] = testnet.Join(t, hosts[r.name], hosts[to], slow[pair])
		}
	}
	m.start(t)
	return m, links
}
