package ingest

import (
	"net"
	"net/netip"
	"runtime"
	"sync"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// maxCallers bounds each half of the table of a replyConn.
const maxCallers = 8 * maxConns

// replyConn is a socket on all addresses that answers each peer from the address that this called. By itself the system picks
// one by its routes, and ICE discards an answer from another address (RFC 8445, section 7.2.5.2.1).
type replyConn struct {
	net.PacketConn
	udp *net.UDPConn

	mu            sync.Mutex                // guards what follows
	called, older map[netip.AddrPort]net.IP // by peer; when called is full, it replaces older
}

// replyFromCalled returns c itself where it has one address, or the system is not Linux.
func replyFromCalled(c *net.UDPConn) net.PacketConn {
	if runtime.GOOS != "linux" || !c.LocalAddr().(*net.UDPAddr).IP.IsUnspecified() {
		return c
	}
	err4, err6 := ipv4.NewPacketConn(c).SetControlMessage(ipv4.FlagDst, true), ipv6.NewPacketConn(c).SetControlMessage(ipv6.FlagDst, true)
	if err4 != nil && err6 != nil {
		return c
	}
	return &replyConn{PacketConn: c, udp: c, called: make(map[netip.AddrPort]net.IP)}
}

func (c *replyConn) ReadFrom(p []byte) (int, net.Addr, error) {
	var control [128]byte
	n, size, _, from, err := c.udp.ReadMsgUDP(p, control[:])
	if err != nil {
		return 0, nil, err
	}
	var v4 ipv4.ControlMessage
	var v6 ipv6.ControlMessage
	if v4.Parse(control[:size]) == nil && v4.Dst != nil {
		c.note(from, v4.Dst)
	} else if v6.Parse(control[:size]) == nil && v6.Dst != nil {
		c.note(from, v6.Dst)
	}
	return n, from, nil
}

func peerKey(a *net.UDPAddr) netip.AddrPort {
	return netip.AddrPortFrom(a.AddrPort().Addr().Unmap(), a.AddrPort().Port())
}

func (c *replyConn) note(peer *net.UDPAddr, called net.IP) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.called) >= maxCallers {
		c.called, c.older = make(map[netip.AddrPort]net.IP), c.called
	}
	c.called[peerKey(peer)] = called
}

func (c *replyConn) WriteTo(p []byte, to net.Addr) (int, error) {
	peer, ok := to.(*net.UDPAddr)
	if !ok {
		return c.udp.WriteTo(p, to)
	}
	c.mu.Lock()
	source, ok := c.called[peerKey(peer)]
	if !ok {
		source = c.older[peerKey(peer)]
	}
	c.mu.Unlock()
	control := (&ipv6.ControlMessage{Src: source}).Marshal() // empty without an address of that version
	if source.To4() != nil {
		control = (&ipv4.ControlMessage{Src: source}).Marshal()
	}
	n, _, err := c.udp.WriteMsgUDP(p, control, peer)
	return n, err
}
