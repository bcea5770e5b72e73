package cluster

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/test/testdns"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// fakeResolver answers lookups as the test says.
type fakeResolver struct {
	mu    sync.Mutex
	addrs []netip.Addr
	err   error
}

// errNoAnswer makes a lookup wait until it is cancelled.
var errNoAnswer = errors.New("no answer")

func (r *fakeResolver) lookup(ctx context.Context, _ string) ([]netip.Addr, error) {
	r.mu.Lock()
	addrs, err := r.addrs, r.err
	r.mu.Unlock()
	if err == errNoAnswer {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return addrs, err
}

func (r *fakeResolver) set(addrs []netip.Addr, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addrs, r.err = addrs, err
}

// addrRange returns n addresses from first on.
func addrRange(first string, n int) (addrs []netip.Addr) {
	for a := netip.MustParseAddr(first); len(addrs) < n; a = a.Next() {
		addrs = append(addrs, a)
	}
	return addrs
}

// testDNS is the source of a relay that listens at 10.0.0.1.
func testDNS(t *testing.T) *DNS {
	t.Helper()
	name, err := peers.ParseDNSName("https://relays.test.:4443/", "")
	if err != nil {
		t.Fatal(err)
	}
	own := []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:4443")}
	return &DNS{Name: name, Own: func() ([]netip.AddrPort, error) { return own, nil }}
}

func (w *world) expectHosts(hosts ...string) {
	w.t.Helper()
	synctest.Wait()
	var got []string
	for _, l := range w.cluster.Links() {
		got = append(got, strings.TrimSuffix(strings.TrimPrefix(l.Peer, "https://"), ":4443/"))
	}
	if !slices.Equal(got, hosts) {
		w.t.Fatalf("links to %q, want %q", got, hosts)
	}
}

func TestDNSPeersComeAndGo(t *testing.T) {
	r, dns := &fakeResolver{addrs: addrRange("10.0.0.1", 2)}, testDNS(t)
	dns.lookup = r.lookup
	run(t, Config{DNS: dns}, func(t *testing.T, w *world) {
		w.expectHosts("10.0.0.2")
		if req, l := w.request(0), w.link(); req.ServerName != "relays.test" || !slices.Equal(l.Owners, []peers.Owner{peers.DNS}) {
			t.Errorf("server name %q, owners %v", req.ServerName, l.Owners)
		}
		r.set(addrRange("10.0.0.1", 3), nil)
		time.Sleep(defaultDNSInterval)
		w.expectHosts("10.0.0.2", "10.0.0.3")

		r.set(addrRange("10.0.0.3", 1), nil)
		time.Sleep(time.Minute)
		w.expectHosts("10.0.0.3")
		if w.session(0).open() || !w.session(1).open() || w.dials() != 2 {
			t.Errorf("after %d dials, want 2, and only the second session open", w.dials())
		}
		r.set(addrRange("10.0.0.1", 1), nil)
		time.Sleep(defaultDNSInterval)
		w.expectHosts()
		w.expectSaid(4, "cluster.dns peer list changed")
		w.expectSaid(2, "cluster.dns peer; dialing", "owner=dns")
		w.expectSaid(0, "standalone")
	})
}

func TestDNSKeepsTheLastGoodAnswer(t *testing.T) {
	for reason, bad := range map[string]*fakeResolver{
		"no usable address":          {},
		"server misbehaving":         {err: errors.New("server misbehaving")},
		"deadline exceeded":          {err: errNoAnswer},
		"1025 peers, more than 1024": {addrs: addrRange("10.0.0.1", peers.MaxPeers+2)},
	} {
		t.Run(reason, func(t *testing.T) {
			r, dns := &fakeResolver{addrs: addrRange("10.0.0.1", 2)}, testDNS(t)
			dns.lookup = r.lookup
			run(t, Config{DNS: dns}, func(t *testing.T, w *world) {
				r.set(bad.addrs, bad.err)
				time.Sleep(100 * time.Second)
				w.expectHosts("10.0.0.2")
				w.expectSaid(2, "cluster.dns lookup failed", reason)
				s := w.cluster.DNS()
				if s.Err == nil || !s.Confirmed.Equal(w.start) || s.FailingSince.Sub(w.start) > defaultDNSInterval+lookupTimeout {
					t.Errorf("status %+v, want failures since the second lookup", s)
				}
				r.set(addrRange("fd00::2", 1), nil)
				time.Sleep(defaultDNSInterval + lookupTimeout)
				w.expectHosts("[fd00::2]")
				w.expectSaid(1, "works again")
				if s := w.cluster.DNS(); s.Err != nil || !s.FailingSince.IsZero() {
					t.Errorf("status %+v, want no failure", s)
				}
			})
		})
	}
}

func TestDNSDoesNotDelayOtherPeers(t *testing.T) {
	cfg := static(t, "https://a.example:4443/")
	cfg.DNS = testDNS(t)
	cfg.DNS.lookup = (&fakeResolver{err: errNoAnswer}).lookup
	run(t, cfg, func(_ *testing.T, w *world) { w.expectHosts("a.example") })
}

// TestDNSOverTheWire checks what we rely on in Go's resolver.
func TestDNSOverTheWire(t *testing.T) {
	server, dns := testdns.Start(t, testproc.FreeAddr(t)), testDNS(t)
	dns.Server = server.Addr
	expect := func(what string, n int, reason string) {
		t.Helper()
		list, err := dns.peers(t.Context())
		if len(list) != n || (err != nil) != (reason != "") || err != nil && !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %d peers, %v; want %d, %q", what, len(list), err, n, reason)
		}
	}
	expect("unknown name", 0, server.Addr+": no such host")
	server.Set("relays.test", netip.IPv6Loopback())
	expect("IPv6", 1, "")
	server.Set("relays.test", addrRange("127.1.0.1", peers.MaxPeers)...)
	expect("too large for UDP", peers.MaxPeers, "")
	server.Set("relays.test", addrRange("127.1.0.1", 4000)...)
	expect("nearly the largest message", 0, "4000 peers")
	server.Set("relays.test", append(addrRange("127.1.0.1", 2), netip.IPv6Loopback())...)
	expect("both families", 2, "")
	server.Fail(dnsmessage.TypeA)
	expect("one family fails", 0, "server misbehaving")
}
