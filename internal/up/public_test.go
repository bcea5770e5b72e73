package up

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestMistakesInPublicAddresses(t *testing.T) {
	const public = "public_url = 'https://live.example.com'\n"
	for settings, want := range map[string]string{
		"public_url = 'live.example.com'":              "up.toml:1:1: public_url: want https://",
		"public_url = 'http://live.example.com'":       "public_url: want https://",
		"public_url = 'https://live.example.com:0'":    "public_url: want https://",
		"public_url = 'https://example.com/live/'":     "needs a host name of its own",
		public + "name = 'other.example.com'":          "names live.example.com, but the name is other.example.com",
		"http_listen = '127.0.0.1:8080'":               "http_listen: needs public_url",
		public + "http_listen = ':8080'":               "up.toml:2:1: http_listen: needs trusted_proxies",
		public + "http_listen = '127.0.0.1:1935'":      "rtmp_port: is the same as http_listen",
		public + "trusted_proxies = ['proxy.example']": "up.toml:2:1: trusted_proxies: found \"proxy.example\"",
		public + "public_ports.srt = 70000":            "public_ports.srt: found 70000",
		public + "earlier_names = ['https://a.b/']":    "earlier_names: found",
	} {
		_, _, err := load(Options{Folder: folderWith(t, settings)})
		wantError(t, err, want)
	}
}

func TestPublicAddressesReachTheParts(t *testing.T) {
	_, p, err := load(Options{Folder: folderWith(t, `public_url = " HTTPS://Live.Example.com:8443/ "
		port = 4443
		rtmps_port = 1936
		srt_port = 0
		earlier_names = ["old.example.com"]
		public_ports = { quic = 4444, rtmps = 443, srt = 1, whip = 2 }`)})
	check(t, err)
	for key, want := range map[string]string{
		"control.public_url": "https://live.example.com:8443/", "relay.cluster.node": "https://live.example.com:4444/", "relay.listen.bind": ":4443",
		"ingest.member.urls": "[rtmps://live.example.com:443 rtmp://live.example.com:1935 https://live.example.com:8443/whip/]",
		"ingest.whip_public": "[live.example.com:2]", "ingest.rtmps": ":1936", "archive.trusted_proxies": "[127.0.0.1]",
		"relay.listen.tls.cert": fmt.Sprint([]string{p.folder.Path(state.Certificate), p.folder.Path("run/certificate-2.pem")}),
	} {
		part, key, _ := strings.Cut(key, ".")
		if got := fmt.Sprint(exampleServer(p.Settings, p.folder)[part].Merged().Get(key)); got != want {
			t.Errorf("%s has %s = %s, want %s", part, key, got, want)
		}
	}
	if got, want := fmt.Sprint(p.firewallPorts(true)), "[8443/tcp 4444/udp 4444/tcp]"; got != want {
		t.Errorf("the ports to open are %s, want %s", got, want)
	}
}

func TestEarlierNamesAreRemembered(t *testing.T) {
	f := folderWith(t, "")
	check(t, f.Save(state.Record{Flags: map[string]string{"name": "A.example"}})) // as 0.4.0 has left it
	start := func(name string) string {
		record, p, err := load(Options{Folder: f, Flags: map[string]string{"name": name}})
		check(t, err)
		check(t, f.Save(record))
		return strings.Join(p.names(), " ")
	}
	for _, step := range [][2]string{
		{"b.example", "b.example a.example"}, {"localhost", loopback}, {"192.0.2.1", "192.0.2.1 b.example a.example"},
		{"a.example", "a.example 192.0.2.1 b.example"},
	} {
		if got := start(step[0]); got != step[1] {
			t.Errorf("as %s the names are %s, want %s", step[0], got, step[1])
		}
	}
	for n := range 2 * maxEarlierNames {
		start(fmt.Sprintf("n%d.example", n))
	}
	for range 2 { // a restart loses none
		if got := strings.Fields(start("last.example")); len(got) != 1+maxEarlierNames {
			t.Errorf("the names are %v, want %d earlier ones", got, maxEarlierNames)
		}
	}
	check(t, f.Write(state.SettingsFile, "earlier_names = []"))
	start("last.example")
	check(t, f.Write(state.SettingsFile, ""))
	if got := start("last.example"); got != "last.example" {
		t.Errorf("after they were dropped the names are %s", got)
	}
}
