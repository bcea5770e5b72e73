package forwarded

import (
	"net/http"
	"net/netip"
	"testing"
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
