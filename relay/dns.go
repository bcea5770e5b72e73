package relay

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// dnsPeers converts the settings cluster.dns; nil = there are none.
func dnsPeers(cfg conf.Relay) (*cluster.DNS, error) {
	d := cfg.Cluster.DNS
	if d.URL == "" {
		return nil, nil
	}
	name, err := peers.ParseDNSName(d.URL, d.TLSName)
	if err != nil {
		return nil, fmt.Errorf("cluster.dns.url: %w", err)
	}
	binds := []config.HostPort{cfg.Listen.Bind, cfg.Listen.TCP.Bind, cfg.Listen.TCP.TLS, cfg.Web.HTTP.Listen, cfg.Web.HTTPS.Listen}
	return &cluster.DNS{
		Name: name, Server: string(d.Server), Interval: d.Interval,
		Own: func() ([]netip.AddrPort, error) { return listenAddresses(binds, net.InterfaceAddrs) },
	}, nil
}

// listenAddresses returns the addresses of listeners. One that is not bound to a single IP address is taken to have
// those of all interfaces.
func listenAddresses(binds []config.HostPort, interfaces func() ([]net.Addr, error)) (own []netip.AddrPort, err error) {
	for _, bind := range binds {
		host, service, err := net.SplitHostPort(string(bind))
		if err != nil {
			continue // the listener is off
		}
		port, err := net.LookupPort("tcp", service)
		if err != nil {
			return nil, err
		}
		if a, err := netip.ParseAddr(host); err == nil && !a.IsUnspecified() {
			own = append(own, netip.AddrPortFrom(a.Unmap(), uint16(port)))
			continue
		}
		local, err := interfaces()
		if err != nil {
			return nil, fmt.Errorf("list this host's addresses: %w", err)
		}
		for _, a := range local {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				own = append(own, netip.AddrPortFrom(p.Addr().Unmap(), uint16(port)))
			}
		}
	}
	return own, nil
}
