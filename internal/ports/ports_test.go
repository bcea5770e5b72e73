package ports

import (
	"net"
	"net/netip"
	"testing"
)

func TestFree(t *testing.T) {
	addrs, err := Free("127.0.0.1", 5)
	if err != nil || len(addrs) != 5 {
		t.Fatalf("found %q, %v, want 5", addrs, err)
	}
	for _, addr := range addrs {
		if port := netip.MustParseAddrPort(addr).Port(); port >= 32_768 {
			t.Errorf("port %d may be given to an outgoing connection at any time", port)
		}
		ln, err := net.Listen("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close() // it fails if there are two of one address
		udp, err := net.ListenPacket("udp", addr)
		if err != nil {
			t.Fatal(err)
		}
		udp.Close()
	}
}
