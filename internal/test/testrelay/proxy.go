package testrelay

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// StartProxiedMesh starts a mesh in which the pairs, "dialler-dialled", are joined by wires.
func StartProxiedMesh(t *testing.T, plans map[string]Plan, pairs ...string) (Mesh, map[string]*udpproxy.Proxy) {
	t.Helper()
	m, wires := NewMesh(t, plans), map[string]*udpproxy.Proxy{}
	for _, pair := range pairs {
		from, to, _ := strings.Cut(pair, "-")
		wires[pair] = NewProxy(t, m[to].Addr)
		m[to].doors[from] = wires[pair].Addr()
	}
	m.Start(t)
	return m, wires
}

// NewProxy starts a proxy whose clients the relay sees at [SourceAddr], like other relays.
func NewProxy(t *testing.T, relay string) *udpproxy.Proxy {
	t.Helper()
	return StartProxy(t, udpproxy.Config{Server: relay, Listen: testproc.FreeAddr(t), Source: SourceAddr})
}

// StartProxy runs a proxy until the test ends. It outlasts programs that are started after it.
func StartProxy(t *testing.T, cfg udpproxy.Config) *udpproxy.Proxy {
	t.Helper()
	p, err := udpproxy.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		if err := p.Run(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	t.Cleanup(p.Close)
	return p
}
