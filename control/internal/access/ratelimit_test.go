package access

import (
	"fmt"
	"net/http"
	"net/netip"
	"testing"
	"time"
)

func from(addr string, forwarded ...string) *http.Request {
	r := &http.Request{RemoteAddr: addr, Header: make(http.Header)}
	for _, f := range forwarded {
		r.Header.Add("X-Forwarded-For", f)
	}
	return r
}

func TestClientAddress(t *testing.T) {
	g := Proxies{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("::1/128")}
	for _, tc := range []struct {
		r    *http.Request
		want string
	}{
		{from("203.0.113.1:1"), "203.0.113.1"},
		{from("203.0.113.1:1", "198.51.100.1"), "203.0.113.1"}, // the header could be forged
		{from("10.0.0.1:1"), "10.0.0.1"},
		{from("10.0.0.1:1", "198.51.100.1"), "198.51.100.1"},
		{from("10.0.0.1:1", "192.0.2.9, 198.51.100.1"), "198.51.100.1"}, // the first address was set by the client
		{from("10.0.0.1:1", "192.0.2.9, 198.51.100.1, 10.0.0.2"), "198.51.100.1"},
		{from("[::1]:1", "192.0.2.9", "10.9.9.9"), "192.0.2.9"},
		{from("10.0.0.1:1", "nonsense"), "10.0.0.1"},
		{from("10.0.0.1:1", "198.51.100.1:443"), "198.51.100.1"},
		{from("10.0.0.1:1", "198.51.100.1, [2001:db8::1]:443"), "2001:db8::1"},
		{from("[::ffff:10.0.0.1]:1", "2001:db8::1"), "2001:db8::1"},
	} {
		if got := g.Client(tc.r); got != netip.MustParseAddr(tc.want) {
			t.Errorf("client of %s, %v = %s, want %s", tc.r.RemoteAddr, tc.r.Header, got, tc.want)
		}
	}
}

func TestAddressesAreLimited(t *testing.T) {
	g := NewAddressLimiter(2)
	now := time.Unix(1e9, 0)
	allowed := func(addr string, calls int) (n int) {
		for range calls {
			if g.Allow(Proxies(nil).Client(from(addr)), now) {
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
		g.Allow(Proxies(nil).Client(from(fmt.Sprintf("10.%d.%d.%d:1", n>>16, n>>8&255, n&255))), now)
	}
	if n := len(g.recent) + len(g.older); n > maxCallers {
		t.Errorf("%d addresses are remembered, want at most %d", n, maxCallers)
	}
}
