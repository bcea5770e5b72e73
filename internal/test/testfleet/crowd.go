package testfleet

import (
	"net/http"
	"net/netip"
	"sync/atomic"
)

// crowdSize is the number of addresses in a [Crowd].
const crowdSize = 4096

// Crowd is a transport for tests that call the API for many viewers. It acts as the proxy on loopback that the plan
// trusts, and names another client in each request, so that the API can keep its limit on calls from one address.
type Crowd struct {
	Transport http.RoundTripper

	requests atomic.Uint32
}

// RoundTrip sends a request in the name of an address from the range for benchmarks (RFC 2544).
func (c *Crowd) RoundTrip(r *http.Request) (*http.Response, error) {
	n := c.requests.Add(1) % crowdSize
	r = r.Clone(r.Context())
	r.Header.Set("X-Forwarded-For", netip.AddrFrom4([4]byte{198, 18, byte(n >> 8), byte(n)}).String())
	return c.Transport.RoundTrip(r)
}
