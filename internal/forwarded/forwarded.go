// Package forwarded finds the address of an HTTP client behind trusted proxies.
package forwarded

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Proxies are the networks whose X-Forwarded-For header is believed.
type Proxies []netip.Prefix

// ParseNetwork reads an IP address, or a network in CIDR notation.
func ParseNetwork(s string) (netip.Prefix, error) {
	s = text.Trim(s)
	if addr, err := netip.ParseAddr(s); err == nil && addr.Zone() == "" {
		return netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen()), nil
	}
	network, err := netip.ParsePrefix(s)
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("found %.80q, want an address or a network such as 10.0.0.0/8", s)
	}
	return network.Masked(), nil
}

// Check returns an error for each entry of the setting trusted_proxies that [ParseNetwork] refuses.
func Check(networks []string) (errs []error) {
	for _, written := range networks {
		if _, err := ParseNetwork(written); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// Trust returns the proxies in that setting. It leaves out what [Check] reports.
func Trust(networks []string) (all Proxies) {
	for _, written := range networks {
		if network, err := ParseNetwork(written); err == nil {
			all = append(all, network)
		}
	}
	return all
}

// Peer returns the IP address in the remote address of a connection.
func Peer(remote string) netip.Addr {
	host, _, _ := net.SplitHostPort(remote)
	addr, _ := netip.ParseAddr(host)
	return addr.Unmap().WithZone("")
}

// Forwarded reports whether a trusted proxy has sent a request for a client.
func (p Proxies) Forwarded(r *http.Request) bool {
	return r.Header["X-Forwarded-For"] != nil && p.Trusts(Peer(r.RemoteAddr))
}

// Client returns the address that a request comes from: that of the connection, or the one in X-Forwarded-For that the
// last trusted proxy received it from.
func (p Proxies) Client(r *http.Request) netip.Addr {
	addr := Peer(r.RemoteAddr)
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for i := len(hops) - 1; i >= 0 && p.Trusts(addr); i-- {
		hop := strings.TrimSpace(hops[i])
		next, err := netip.ParseAddr(hop)
		if err != nil { // some proxies append the port
			withPort, err := netip.ParseAddrPort(hop)
			if err != nil {
				break
			}
			next = withPort.Addr()
		}
		addr = next.Unmap().WithZone("")
	}
	return addr
}

// Trusts reports whether an address is that of a proxy.
func (p Proxies) Trusts(addr netip.Addr) bool {
	return slices.ContainsFunc(p, func(network netip.Prefix) bool { return network.Contains(addr.WithZone("")) })
}
