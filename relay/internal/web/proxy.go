package web

import (
	"net"
	"net/http"
	"net/netip"

	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

func (r *Relay) proxies() (all forwarded.Proxies) {
	for _, p := range r.Config().Web.TrustedProxies {
		all = append(all, p.Prefix)
	}
	return all
}

// clientOf returns the address of a request's client, and whether it came through a trusted proxy. A forwarded address
// has port 0. If the proxy names no client, the address is its own.
func (r *Relay) clientOf(req *http.Request) (client netip.AddrPort, proxied bool) {
	remote, err := netip.ParseAddrPort(req.RemoteAddr)
	if err != nil {
		return netip.AddrPort{}, false
	}
	addr, proxies := remote.Addr().Unmap(), r.proxies()
	if !proxies.Trusts(addr) {
		return netip.AddrPortFrom(addr, remote.Port()), false
	}
	return netip.AddrPortFrom(proxies.Client(req), 0), true
}

// Flooded is [sessions.Table.Flooded] for the HTTPS listener. A proxy's clients are judged when they ask for a WebSocket
// instead, because only then are their addresses known.
func (r *Relay) Flooded(remote net.Addr) bool {
	return !r.proxies().Trusts(sessions.AddrPort(remote).Addr()) && r.Sessions.Flooded(remote)
}
