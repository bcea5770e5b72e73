//go:build e2e

package control

import (
	"context"
	"net"
	"net/http"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// TestHostCutOff cuts the host off on which the instance runs that sends the alerts. Nobody is told:
// neither the database nor the webhook see a connection end. To that instance it looks as if all relays were lost.
func TestHostCutOff(t *testing.T) {
	t.Parallel()
	t.Run("while relays are lost", func(t *testing.T) {
		t.Parallel()
		p, link := cutOff(t)
		p.lose(func(*pair) { link.Cut() }, func(p *pair) {
			p.isolated()
			link.Mend()
		})
	})
	t.Run("while all is well", func(t *testing.T) {
		t.Parallel()
		p, link := cutOff(t)
		link.Cut()
		p.isolated()
		link.Mend()
		p.awaits(p.both[0], 5, "up")
		p.agents.lose(t, p.both[:], lost...)
		p.alerted(p.both[1], lostFirst...)
		p.goOn()
	})
}

// TestOnlyHostCutOff cuts the host off on which the only instance runs. Its store is a file there, which it goes on to read.
func TestOnlyHostCutOff(t *testing.T) {
	t.Parallel()
	center, a := testnet.NewHost(t, "center", "10.9.0.1"), testnet.NewHost(t, "a", "10.9.0.2")
	link := testnet.Join(t, a, center, 0)
	p := newPair(t, center.Listen(t))
	p.hosts[0], p.addrs[0] = a, a.Addr
	p.agents.client = agentClient(t, center)
	p.prepare("api.db")
	p.start(0)
	p.awaits(p.both[0], 5, "up")
	link.Cut()
	p.both[0].eventually("it is cut off", func() bool { return p.both[0].log.Count("cut off") > 0 })
	link.Mend()
	p.both[0].eventually("it is no longer cut off", func() bool { return p.both[0].log.Count("no longer cut off") > 0 })
	p.awaits(p.both[0], 5, "up")
	p.agents.lose(t, p.both[:1], lost...)
	p.alerted(p.both[0], lostFirst...)
}

// isolated waits until the first instance is cut off, and the second one leads.
func (p *pair) isolated() {
	p.t.Helper()
	p.both[0].eventually("it is cut off", func() bool { return p.both[0].log.Count("cut off") > 0 })
	p.both[1].eventually("the other one leads", func() bool { return p.leader() != p.first })
}

// cutOff starts two instances, the first of them behind a link.
func cutOff(t *testing.T) (*pair, *testnet.Link) {
	center := testnet.NewHost(t, "center", "10.9.0.1")
	a, b := testnet.NewHost(t, "a", "10.9.0.2"), testnet.NewHost(t, "b", "10.9.0.3")
	link := testnet.Join(t, a, center, 0)
	testnet.Join(t, b, center, 0)
	p := newPair(t, center.Listen(t))
	p.hosts, p.addrs = [2]host{a, b}, [2]string{a.Addr, b.Addr}
	p.agents.client = agentClient(t, center)
	direct := testpostgres.StartOn(t, center).Database()
	p.open(testpostgres.At(center.Addr, direct), direct)
	return p, link
}

// agentClient returns a client on a host that discards what it has given up. The kernel would otherwise deliver those beats seconds after
// a link is mended, and instances would not hear from an agent for the last time together.
func agentClient(t *testing.T, on *testnet.Host) *http.Client {
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := on.Dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return conn, conn.(*net.TCPConn).SetLinger(0)
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dial}}
	t.Cleanup(client.CloseIdleConnections)
	return client
}
