package relay

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"testing"

	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func behindProxy(c *conf.Relay) {
	c.Web.TrustedProxies = []conf.AddressRange{{Prefix: netip.MustParsePrefix("127.0.0.1/32")}}
}

// proxyFor returns the address of a proxy in front of a relay. It sends this X-Forwarded-For; "" = none.
func proxyFor(t *testing.T, n *node, client string) string {
	s := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", n.Addrs()["http"].String()
		if client != "" {
			r.Out.Header.Set("X-Forwarded-For", client)
		}
	}, Transport: &http.Transport{DisableKeepAlives: true}})
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestViewersBehindAProxyHaveTheirOwnAddresses(t *testing.T) {
	n := start(t, behindProxy, func(c *conf.Relay) { c.Limits.SessionsPerAddress = 1 })
	first := "ws://" + proxyFor(t, n, "198.51.100.9, 192.0.2.1") + "/"
	dial(t, first)
	if at := n.settled(t, 1)[0].Request.Remote.Addr(); at.String() != "192.0.2.1" {
		t.Errorf("the session comes from %v, want 192.0.2.1", at)
	}
	dial(t, "ws://"+proxyFor(t, n, "192.0.2.2")+"/")
	n.settled(t, 2)
	if closed := turnedAway(t, first); closed.Reason != "limit_sessions_per_address" {
		t.Errorf("a second session of one viewer closed with %v", closed)
	}
}

func TestHeaderOfAnUntrustedProxyIsIgnored(t *testing.T) {
	n := start(t)
	dial(t, "ws://"+proxyFor(t, n, "192.0.2.1")+"/")
	if at := n.settled(t, 1)[0].Request.Remote.Addr(); !at.IsLoopback() {
		t.Errorf("the session comes from %v, want loopback", at)
	}
}

func TestProxyIsNoInternalPeer(t *testing.T) {
	n := start(t, behindProxy, trustsLoopback, withPublic("open/**"))
	for client, want := range map[string]bool{"": false, "unknown": false, "127.0.0.1": false, "192.0.2.1": false, "127.0.0.2": true} {
		if status, _ := get(t, "http://"+proxyFor(t, n, client)+"/announced/closed"); (status == http.StatusOK) != want {
			t.Errorf("forwarded for %q: status %d, want access: %v", client, status, want)
		}
	}
}

func TestFullRelayLimitsHandshakesBehindAProxy(t *testing.T) {
	n := start(t, behindProxy, judging, oneHandshake)
	n.verdict(t, true)
	url := "ws://" + proxyFor(t, n, "192.0.2.1") + "/"
	eventually(t, "a second WebSocket in one second is refused and counted", func() bool {
		_, err := tryDial(t, url, as(lite.RoleSubscriber))
		return err != nil && n.refused("limit_handshakes") > 0
	})
}
