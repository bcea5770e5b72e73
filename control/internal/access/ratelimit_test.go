package access

import (
	"fmt"
	"net/netip"
	"testing"
	"time"
)

func TestAddressesAreLimited(t *testing.T) {
	g := NewAddressLimiter(2)
	now := time.Unix(1e9, 0)
	allowed := func(addr string, calls int) (n int) {
		for range calls {
			if g.Allow(netip.MustParseAddrPort(addr).Addr(), now) {
				n++
			}
		}
		return n
	}
	if n := allowed("203.0.113.1:1", 100); n != 20 {
		t.Errorf("%d calls at once, want a burst of 20", n)
	}
	if n := allowed("203.0.113.2:1", 5); n != 5 {
		t.Errorf("another address has %d of 5", n)
	}
	if n := allowed("[2001:db8::1]:1", 15) + allowed("[2001:db8::2]:1", 15); n != 20 {
		t.Errorf("a network of IPv6 has %d, want 20", n)
	}
	now = now.Add(time.Second)
	if n := allowed("203.0.113.1:1", 100); n != 2 {
		t.Errorf("%d calls after a second, want 2", n)
	}
	for n := range 2 * maxCallers {
		g.Allow(netip.MustParseAddr(fmt.Sprintf("10.%d.%d.%d", n>>16, n>>8&255, n&255)), now)
	}
	if n := len(g.recent) + len(g.older); n > maxCallers {
		t.Errorf("%d addresses are remembered, want at most %d", n, maxCallers)
	}
}
