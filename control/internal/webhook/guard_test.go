package webhook

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/control/internal/delivery"
)

// network stands for DNS and the internet. It opens no socket.
type network struct {
	answers  []string // of the resolver, one for each lookup, with spaces between addresses
	response string   // of every server; "" = they refuse
	dialled  []string
}

func (n *network) resolve(context.Context, string, string) (all []netip.Addr, err error) {
	if len(n.answers) == 0 {
		return nil, &net.DNSError{Err: "no such host", Server: "10.0.0.53:53"}
	}
	for addr := range strings.FieldsSeq(n.answers[0]) {
		all = append(all, netip.MustParseAddr(addr))
	}
	n.answers = n.answers[1:]
	return all, nil
}

func (n *network) dial(_ context.Context, _, address string) (net.Conn, error) {
	if n.dialled = append(n.dialled, address); n.response == "" {
		return nil, &net.OpError{Op: "dial", Source: &net.TCPAddr{IP: net.IPv4(10, 0, 0, 5)}, Err: errors.New("refused")}
	}
	ours, theirs := net.Pipe()
	go func() {
		if _, err := http.ReadRequest(bufio.NewReader(theirs)); err == nil {
			_, _ = io.WriteString(theirs, "HTTP/1.1 "+n.response+"\r\nConnection: close\r\nContent-Length: 0\r\n\r\n") // the client reports a failure
		}
		_ = theirs.Close()
	}()
	return ours, nil
}

// post makes an attempt for each URL, with one client.
func (n *network) post(t *testing.T, allowed []netip.Prefix, urls ...string) (results []string) {
	synctest.Test(t, func(t *testing.T) {
		client := Guard{Allowed: allowed, Resolve: n.resolve, Dial: n.dial}.Client()
		for _, url := range urls {
			result := "ok"
			if err := delivery.Post(t.Context(), client, delivery.Message{URL: url}); err != nil {
				result = err.Error()
			}
			results = append(results, result)
		}
	})
	return results
}

func TestReservedAddressesAreNotDialled(t *testing.T) {
	var all []string
	for v4 := range strings.FieldsSeq(`0.0.0.0 0.1.2.3 10.1.2.3 100.64.0.1 100.127.255.255 127.0.0.1 127.9.9.9 169.254.1.1 172.16.0.1
		172.31.255.255 192.0.0.8 192.168.1.1 198.18.0.1 224.0.0.1 239.1.1.1 240.0.0.1 255.255.255.255`) {
		b := netip.MustParseAddr(v4).As4()
		all = append(all, v4, "::ffff:"+v4, "::"+v4, "::ffff:0:"+v4, "64:ff9b::"+v4, "64:ff9b:1::"+v4,
			netip.AddrFrom16([16]byte{0x20, 0x02, b[0], b[1], b[2], b[3], 15: 1}).String())
	}
	for _, addr := range append(all, "::", "::1", "fe80::1", "fe80::1%eth0", "fec0::1", "fc00::1", "fd12::1", "ff02::1", "ff0e::1", "2001::1", "100::1") {
		n := &network{answers: []string{addr}, response: "200 OK"}
		got := n.post(t, nil, "http://hooks.test/", "http://"+strings.Replace(net.JoinHostPort(addr, "80"), "%", "%25", 1))
		if want := ErrForbidden.Error(); got[0] != want || got[1] != want || len(n.dialled) > 0 {
			t.Errorf("%s: %q, dialled %v", addr, got, n.dialled)
		}
	}
}

func TestWhatIsDialled(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://1.1.1.1:3128")
	t.Setenv("HTTPS_PROXY", "http://1.1.1.1:3128")
	forbidden := ErrForbidden.Error()
	for name, tc := range map[string]struct {
		network
		allowed       []netip.Prefix
		want, dialled []string
	}{
		"public, without a proxy": {network{answers: []string{"100.128.0.1", "2600::1", "64:ff9b::172.32.0.1"}, response: "200 OK"}, nil,
			[]string{"ok", "ok", "ok"}, []string{"100.128.0.1:80", "[2600::1]:80", "[64:ff9b::ac20:1]:80"}},
		"DNS changes":        {network{answers: []string{"11.0.0.1", "127.0.0.1"}, response: "200 OK"}, nil, []string{"ok", forbidden}, []string{"11.0.0.1:80"}},
		"public and private": {network{answers: []string{"10.0.0.1 11.0.0.1 ::1"}}, nil, []string{"refused"}, []string{"11.0.0.1:80"}},
		"both families": {network{answers: []string{"2600::1 2600::2 2600::3 11.0.0.1"}}, nil,
			[]string{"refused"}, []string{"[2600::1]:80", "11.0.0.1:80", "[2600::3]:80"}},
		"redirect": {network{answers: []string{"11.0.0.1"}, response: "307 Temporary Redirect\r\nLocation: http://10.0.0.1/"}, nil,
			[]string{"the webhook answered 307 Temporary Redirect"}, []string{"11.0.0.1:80"}},
		"unknown name": {network{}, nil, []string{errNoAddress.Error()}, nil},
		"allowed": {network{answers: []string{"::ffff:10.1.0.1", "10.2.0.1"}, response: "200 OK"}, prefixes("10.1.0.0/16"),
			[]string{"ok", forbidden}, []string{"10.1.0.1:80"}},
	} {
		got := tc.post(t, tc.allowed, slices.Repeat([]string{"http://hooks.test/"}, len(tc.want))...)
		if !slices.Equal(got, tc.want) || !slices.Equal(tc.network.dialled, tc.dialled) {
			t.Errorf("%s: %q, dialled %v; want %q, %v", name, got, tc.network.dialled, tc.want, tc.dialled)
		}
	}
	// Package http reads the variables once, perhaps before this test has set them.
	if (Guard{}).Client().Transport.(discreet).Proxy != nil {
		t.Error("the client may use a proxy")
	}
}
