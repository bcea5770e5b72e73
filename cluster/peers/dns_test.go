package peers

import (
	"net/netip"
	"strings"
	"testing"
)

func TestDNSNamePeers(t *testing.T) {
	own := []netip.AddrPort{
		netip.MustParseAddrPort("10.0.0.1:443"), netip.MustParseAddrPort("[fd00::1]:443"), netip.MustParseAddrPort("10.0.0.7:4443"),
	}
	name, err := ParseDNSName("https://relays.example./room", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct{ name, answer, want string }{
		{"sorted, each once", "10.0.0.10 10.0.0.2 ::ffff:10.0.0.2", "https://10.0.0.2/room https://10.0.0.10/room"},
		{"without itself", "10.0.0.1 10.0.0.2", "https://10.0.0.2/room"},
		{"alone", "10.0.0.1", ""},
		{"another port on this host", "10.0.0.7", "https://10.0.0.7/room"},
		{"IPv6", "fd00::1 fd00::2", "https://[fd00::2]/room"},
		{"both families", "10.0.0.1 10.0.0.2 fd00::1 fd00::2", "https://10.0.0.2/room"},
		{"both families, not in the answer", "10.0.0.2 fd00::2", "https://10.0.0.2/room"},
		{"both families, itself under IPv6 only", "10.0.0.2 fd00::1 fd00::2", "https://[fd00::2]/room"},
		{"empty", "", "no usable address in the answer"},
		{"nothing to dial", "0.0.0.0 :: 224.0.0.1 fe80::1 169.254.0.9", "no usable address in the answer"},
	} {
		var answer []netip.Addr
		for a := range strings.FieldsSeq(tc.answer) {
			answer = append(answer, netip.MustParseAddr(a))
		}
		list, err := name.Peers(answer, own)
		var got []string
		if err != nil {
			got = append(got, err.Error())
		}
		for _, e := range list {
			got = append(got, string(e.Key))
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestDNSNameSettings(t *testing.T) {
	for given, serverName := range map[string]string{"": "relays.example", "other.example": "other.example"} {
		name, err := ParseDNSName("moqt://Relays.example.:4443/?cost=3&jwt=secret", given)
		if err != nil {
			t.Fatal(err)
		}
		list, err := name.Peers([]netip.Addr{netip.IPv6Loopback()}, nil)
		want := Entry{Key: "moqt://[::1]:4443/", Cost: Fixed(3), Token: "secret", ServerName: serverName}
		if err != nil || len(list) != 1 || list[0] != want || name.Host != "relays.example." {
			t.Fatalf("peers of %s: %v, %v; want %v with its settings", name.Host, list, err, want)
		}
		for uri, want := range map[string]string{"moqt://[::1]:5000/": serverName, "moqt://far.example/": ""} {
			if to, err := Redirected(list[0], uri, Follow); err != nil || to.ServerName != want {
				t.Errorf("redirect to %s: server name %q, %v; want %q", uri, to.ServerName, err, want)
			}
		}
	}
	for _, bad := range []string{"", "https://10.0.0.1/?jwt=secret", "https://[::1]/", "unix:///run/relay", "https://a.example:70000/"} {
		if _, err := ParseDNSName(bad, ""); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("ParseDNSName(%q) = %v, want an error without the token", bad, err)
		}
	}
}
