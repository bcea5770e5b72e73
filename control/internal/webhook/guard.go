package webhook

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/delivery"
)

// ErrForbidden refuses an address that is not on the public internet.
var ErrForbidden = errors.New("the URL leads to a private, loopback or otherwise reserved address")

var errNoAddress = errors.New("the name of the host cannot be resolved")

const (
	// A name's first maxAddresses are tried, each for dialTime, so that all fit into one attempt.
	maxAddresses = 3
	dialTime     = 3 * time.Second
	// connectTime limits a lookup and a handshake, which outlive the attempt that they were begun for.
	connectTime = 10 * time.Second
)

// reserved has what IANA's registries of special-purpose addresses (RFC 6890) list as not globally reachable, and
// multicast. Of IPv6 it has only what is within globalIPv6.
var reserved = prefixes(
	"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24",
	"192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
	"168.63.129.16/32", // to a virtual machine in Azure this is its host
	"2001::/23", "2001:db8::/32", "3fff::/20",
)

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	nat64      = netip.MustParsePrefix("64:ff9b::/96") // RFC 6052, 2.1
	sixToFour  = netip.MustParsePrefix("2002::/16")    // RFC 3056, 2
)

func prefixes(written ...string) (all []netip.Prefix) {
	for _, p := range written {
		all = append(all, netip.MustParsePrefix(p))
	}
	return all
}

// Guard decides where webhooks may lead.
type Guard struct {
	Allowed []netip.Prefix // besides the public internet

	// Resolve and Dial are those of package net unless they are set.
	Resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
}

// Permits reports whether an address may be dialled. One that stands for an IPv4 address is judged as that.
func (g Guard) Permits(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	in := func(p netip.Prefix) bool { return p.Contains(addr) }
	switch b := addr.As16(); {
	case slices.ContainsFunc(g.Allowed, in):
		return true
	case in(nat64):
		return g.Permits(netip.AddrFrom4([4]byte(b[12:])))
	case in(sixToFour):
		return g.Permits(netip.AddrFrom4([4]byte(b[2:])))
	}
	return (addr.Is4() || in(globalIPv6)) && !slices.ContainsFunc(reserved, in)
}

// dial resolves a name once and dials an address that it has checked, so that a second answer of DNS has no effect.
func (g Guard) dial(ctx context.Context, network, hostPort string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return nil, err
	}
	addrs, err := g.resolve(ctx, host)
	if err != nil {
		return nil, errNoAddress // the cause names the operator's resolver
	}
	addrs = slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return !g.Permits(a) })
	dial := g.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTime}).DialContext
	}
	err = ErrForbidden
	for _, addr := range candidates(addrs) {
		var conn net.Conn
		if conn, err = dial(ctx, network, net.JoinHostPort(addr.Unmap().String(), port)); err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// candidates returns the addresses to try. The second is of the other family if there is one: the first may have no route.
func candidates(addrs []netip.Addr) []netip.Addr {
	if i := slices.IndexFunc(addrs, func(a netip.Addr) bool { return a.Unmap().Is4() != addrs[0].Unmap().Is4() }); i > 1 {
		addrs[1], addrs[i] = addrs[i], addrs[1]
	}
	return addrs[:min(len(addrs), maxAddresses)]
}

func (g Guard) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	if g.Resolve != nil {
		return g.Resolve(ctx, "ip", host)
	}
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// Client returns a client that connects only where the guard permits. It follows no redirect, and uses no proxy, which
// would resolve names unchecked. It speaks HTTP/1.1, so that no two requests share a connection at a time.
func (g Guard) Client() *http.Client {
	return delivery.NewClient(discreet{&http.Transport{
		DialContext: g.dial, TLSHandshakeTimeout: connectTime, DisableCompression: true, MaxResponseHeaderBytes: 16 << 10,
		MaxIdleConns: 100, IdleConnTimeout: 30 * time.Second,
	}})
}

// discreet removes the addresses from errors of the network, which accounts get to see: one of them is the operator's.
type discreet struct{ *http.Transport }

func (d discreet) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := d.Transport.RoundTrip(r)
	for {
		op, ok := errors.AsType[*net.OpError](err)
		if !ok {
			return res, err
		}
		err = op.Err
	}
}
