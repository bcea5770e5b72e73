package peers

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/moq/address"
)

// DNSName is a host name at each of whose addresses there is a peer, such as that of a headless Service in Kubernetes.
// Create it with ParseDNSName.
type DNSName struct {
	Host     string // the name to resolve
	url      url.URL
	port     uint16
	settings Entry // of every peer
}

// ParseDNSName parses the URL of a peer with a host name. Its scheme, port, path, cost and token apply to every address.
// The peers' certificates must be valid for serverName; "" = the host name. Errors do not contain rawURL.
func ParseDNSName(rawURL, serverName string) (DNSName, error) {
	e, _, err := Parse(rawURL)
	if err != nil {
		return DNSName{}, err
	}
	u, err := url.Parse(string(e.Key))
	if err != nil {
		return DNSName{}, errNoURL
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil || e.Key.socket() {
		return DNSName{}, errors.New("want a URL with a host name, such as https://relays.example:4443/")
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), address.Port(u.Scheme)), 10, 16)
	if err != nil {
		return DNSName{}, errors.New("want a URL with a port from 1 to 65535")
	}
	e.ServerName = cmp.Or(serverName, strings.TrimSuffix(u.Hostname(), "."))
	return DNSName{Host: u.Hostname(), url: *u, port: uint16(port), settings: e}, nil
}

// Peers returns the peers at the addresses of an answer, ordered by address, without those at which this relay listens.
// An answer without a usable address is an error, and so is one with more than MaxPeers peers.
//
// A relay with addresses of both families must not be dialled twice, so only one family counts: IPv4, unless the answer
// has IPv6 addresses only, or has this relay under IPv6 only.
func (n DNSName) Peers(answer []netip.Addr, own []netip.AddrPort) ([]Entry, error) {
	isOwn := func(a netip.Addr) bool { return slices.Contains(own, netip.AddrPortFrom(a, n.port)) }
	var v4, v6 []netip.Addr
	for _, a := range answer {
		switch a = a.Unmap(); {
		case !a.IsGlobalUnicast() && !a.IsLoopback(): // private addresses count as global
		case a.Is4():
			v4 = append(v4, a)
		default:
			v6 = append(v6, a)
		}
	}
	addrs := v4
	if len(v4) == 0 || slices.ContainsFunc(v6, isOwn) && !slices.ContainsFunc(v4, isOwn) {
		addrs = v6
	}
	if len(addrs) == 0 {
		return nil, errors.New("no usable address in the answer")
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	addrs = slices.DeleteFunc(slices.Compact(addrs), isOwn)
	if len(addrs) > MaxPeers {
		return nil, fmt.Errorf("%d peers, more than %d", len(addrs), MaxPeers)
	}
	list := make([]Entry, len(addrs))
	for i, a := range addrs {
		u := n.url
		u.Host = netip.AddrPortFrom(a, n.port).String()
		list[i] = n.settings
		list[i].Key = keyOf(&u)
	}
	return list, nil
}
