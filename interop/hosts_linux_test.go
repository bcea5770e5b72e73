//go:build interop

package interop

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// startHosts starts a mesh with each relay, its publishers and its viewers on a host of their own.
// There is a link for each dial, "dialler-dialled", and no other way; slow says which have a delay.
func startHosts(t *testing.T, plans map[string]testrelay.Plan, slow map[string]time.Duration) (testrelay.Mesh, map[string]*testnet.Link) {
	t.Helper()
	m, hosts, links := testrelay.NewMesh(t, plans), map[string]*testnet.Host{}, map[string]*testnet.Link{}
	for i, r := range m.Sorted() {
		h := testnet.NewHost(t, r.Name, fmt.Sprintf("10.9.0.%d", i+1))
		_, port, _ := net.SplitHostPort(r.Addr)
		hosts[r.Name], r.Host = h, h
		r.Source, r.Addr = h.Addr, net.JoinHostPort(h.Addr, port)
	}
	for _, r := range m.Sorted() {
		r.Insiders = nil
		for name, h := range hosts {
			if name != r.Name {
				r.Insiders = append(r.Insiders, h.Addr)
			}
		}
		for _, d := range r.Plan.Dials {
			to, _, _ := strings.Cut(d, "?")
			pair := r.Name + "-" + to
			links[pair] = testnet.Join(t, hosts[r.Name], hosts[to], slow[pair])
		}
	}
	m.Start(t)
	return m, links
}
