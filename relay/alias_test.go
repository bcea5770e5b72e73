package relay

import (
	"net/netip"
	"testing"

	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestRelayInItsOwnPeerList(t *testing.T) {
	t.Run("as a client", func(t *testing.T) { dialsItself(t, nil) })
	t.Run("as a member", func(t *testing.T) {
		dialsItself(t, []conf.AddressRange{{Prefix: netip.MustParsePrefix("127.0.0.0/8")}})
	})
}

func dialsItself(t *testing.T, members []conf.AddressRange) {
	t.Helper()
	n := start(t, func(c *conf.Relay) { c.Connect.TLS.Insecure, c.Cluster.InternalPeers = true, members })
	cfg := *n.cfg.Load()
	cfg.Cluster.Connect = conf.Peers{{URL: n.url("moqt", "/")}, {URL: n.url("https", "/")}, {URL: n.url("tcp", "/")}}
	if err := n.Reload(cfg); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the relay has recognised itself", func() bool {
		return n.log.Count("is this relay itself") == len(cfg.Cluster.Connect) && len(n.cluster.Links()) == 0
	})
	if n.links.Failures.Load()+n.links.Twins.Load() > 0 || n.log.Count("level=ERROR") > 0 {
		t.Errorf("the relay reports a fault:\n%s", n.log.String())
	}
}
