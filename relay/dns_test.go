package relay

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testdns"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestPeersFromDNS(t *testing.T) {
	if runtime.GOOS != "linux" {
		testtool.NotApplicable(t, "only Linux has several loopback addresses by default")
	}
	server := testdns.Start(t, testproc.FreeAddr(t))
	_, port, _ := net.SplitHostPort(testproc.FreeAddr(t))
	ca, dir := testcert.NewCA(t, "cluster"), t.TempDir()
	root := ca.Write(t, dir, "ca.pem")
	cert, key := ca.Server(t, "relay.test").Write(t, dir, "relay") // names no address
	relayAt := func(a netip.Addr, tlsName string) *node {
		return start(t, withClientCA(root), presents(t, ca.Client(t, "relay")), func(c *conf.Relay) {
			c.Listen.Bind = config.HostPort(net.JoinHostPort(a.String(), port))
			c.Listen.TLS.Generate, c.Listen.TLS.Cert, c.Listen.TLS.Key = nil, []string{cert}, []string{key}
			c.Connect.TLS.Root, c.Connect.TLS.Insecure = []string{root}, false
			c.Auth.Public = conf.Rules{"**"}
			c.Cluster.DNS = conf.ClusterDNS{
				URL: "https://peers.test.:" + port, TLSName: tlsName, Server: config.HostPort(server.Addr), Interval: 100 * time.Millisecond,
			}
		})
	}
	dialled := func(n *node) []cluster.LinkStatus {
		return slices.DeleteFunc(n.cluster.Links(), func(l cluster.LinkStatus) bool { return l.Inbound })
	}
	linksTo := func(n *node, to netip.Addr) func() bool {
		return func() bool {
			links := dialled(n)
			return len(links) == 1 && links[0].State == cluster.Connected && links[0].Peer == "https://"+to.String()+":"+port+"/"
		}
	}
	atA, atB, atC := netip.MustParseAddr("127.0.0.11"), netip.MustParseAddr("127.0.0.12"), netip.MustParseAddr("127.0.0.13")
	a, b := relayAt(atA, "relay.test"), relayAt(atB, "relay.test")
	eventually(t, "the missing name is logged", func() bool { return a.log.Count("no such host") > 0 })

	server.Set("peers.test", atA, atB)
	eventually(t, "a dials b alone", linksTo(a, atB))
	eventually(t, "b dials a alone", linksTo(b, atA))
	write(t, dial(t, a.url("ws", "/")).publish(t, "cam", "video"), 0, "hello")
	eventually(t, "b knows the broadcast", func() bool { return len(b.origin.Paths("", moq.Reader{})) == 1 })
	expect(t, dial(t, b.url("ws", "/")).view(t, "cam", "video"), 0, "hello")

	server.Fail(dnsmessage.TypeA, dnsmessage.TypeAAAA)
	eventually(t, "the failure is a metric", func() bool {
		_, metrics := get(t, a.url("internal", "/metrics"))
		const series = "\nmoqmesh_relay_cluster_dns_failing_seconds "
		return strings.Contains(metrics, series) && !strings.Contains(metrics, series+"0\n")
	})
	if !linksTo(a, atB)() {
		t.Errorf("links while the name server fails: %+v", dialled(a))
	}

	c := relayAt(atC, "") // expects the URL's host in certificates
	server.Set("peers.test", atA, atC)
	server.Fail()
	eventually(t, "a dials c in place of b", linksTo(a, atC))
	eventually(t, "c refuses a's certificate", func() bool { return c.log.Count("valid for relay.test, not peers.test") > 0 })
}

func TestListenAddresses(t *testing.T) {
	interfaces := func() ([]net.Addr, error) {
		return []net.Addr{
			&net.IPNet{IP: net.ParseIP("10.1.2.3"), Mask: net.CIDRMask(24, 32)},
			&net.IPNet{IP: net.ParseIP("fd00::3"), Mask: net.CIDRMask(64, 128)},
		}, nil
	}
	got, err := listenAddresses([]config.HostPort{"[::]:4443", "", "127.0.0.5:80"}, interfaces)
	want := []netip.AddrPort{
		netip.MustParseAddrPort("10.1.2.3:4443"), netip.MustParseAddrPort("[fd00::3]:4443"), netip.MustParseAddrPort("127.0.0.5:80"),
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	failure := errors.New("no netlink")
	if _, err := listenAddresses([]config.HostPort{":1"}, func() ([]net.Addr, error) { return nil, failure }); !errors.Is(err, failure) {
		t.Errorf("got %v, want the error of the interfaces", err)
	}
}
