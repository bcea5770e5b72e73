package ingest

import (
	"net"
	"testing"
	"time"
)

// TestReplyFromCalled: the answer comes from the second address of the host, if that was called.
func TestReplyFromCalled(t *testing.T) {
	for _, network := range []string{"udp", "udp4"} {
		udp, err := net.ListenUDP(network, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer udp.Close()
		peer, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer peer.Close()
		c, called := replyFromCalled(udp), &net.UDPAddr{IP: net.IPv4(127, 0, 0, 2), Port: udp.LocalAddr().(*net.UDPAddr).Port}
		pass := func(from, to net.PacketConn, addr net.Addr) net.Addr {
			_ = to.SetDeadline(time.Now().Add(time.Minute))
			if _, err = from.WriteTo([]byte{1}, addr); err == nil {
				_, addr, err = to.ReadFrom(make([]byte, 1))
			}
			if err != nil {
				t.Fatal(err)
			}
			return addr
		}
		if got := pass(c, peer, pass(peer, c, called)); got.String() != called.String() {
			t.Errorf("%s: the answer is from %v, want %v", network, got, called)
		}
	}
}
