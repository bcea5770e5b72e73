package up

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/text"
)

// MappedPorts are the ports that clients dial, where a container or a NAT maps them to the listening ones.
type MappedPorts struct {
	QUIC  int `key:"quic" flag:"-" help:"UDP port that clients dial for QUIC, and TCP port for WebSockets; default: that of public_url"`
	RTMP  int `key:"rtmp" flag:"-" help:"TCP port that encoders dial for RTMP; default: rtmp_port"`
	RTMPS int `key:"rtmps" flag:"-" help:"TCP port that encoders dial for RTMPS; default: rtmps_port"`
	SRT   int `key:"srt" flag:"-" help:"UDP port that encoders dial for SRT; default: srt_port"`
	WHIP  int `key:"whip" flag:"-" help:"UDP port to which encoders send the media of WHIP; default: whip_port"`

	web int // the port of public_url; 0 = it is not set
}

// readPublicURL takes the name and the public port from public_url.
func (s *Settings) readPublicURL() (found config.Problems) {
	if s.PublicURL == "" {
		return nil
	}
	const want = "want https://, a host and perhaps a port, as in https://live.example.com"
	u, err := text.WebURL(s.PublicURL)
	if err != nil || u.Scheme != "https" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return config.Problems{{Key: "public_url", Text: want}}
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "443"), 10, 16)
	host, valid := certs.Identifier(u.Hostname())
	found.AddIf(err != nil || port == 0 || !valid || host == loopback, "public_url", want)
	found.AddIf(strings.Trim(u.Path, "/") != "", "public_url", "has a path, but the server needs a host name of its own")
	found.AddIf(s.Name != "" && s.Name != host, "public_url", "names %s, but the name is %s: make them agree, or start once with --name= to remove a remembered name", host, s.Name)
	s.Name, s.Public.web = host, int(port)
	return found
}

// completeProxy sets the default of trusted_proxies, and reports what is wrong with the settings for proxies and mapped ports.
func (s *Settings) completeProxy() (found config.Problems) {
	if s.behindProxy() && len(s.TrustedProxies) == 0 {
		addr, err := netip.ParseAddrPort(string(s.HTTPListen))
		found.AddIf(err != nil || !addr.Addr().IsLoopback(), "http_listen", "needs trusted_proxies, unless it is a loopback address such as 127.0.0.1:8080")
		s.TrustedProxies = []string{"127.0.0.0/8", "::1"}
	}
	found.AddIf(s.behindProxy() && s.local(), "http_listen", "needs public_url: the address at which viewers reach the proxy")
	found.Add("trusted_proxies", forwarded.Check(s.TrustedProxies)...)
	for _, p := range s.publicPorts(false)[1:] {
		found.AddIf(p.dialled != p.number && (p.dialled < 1 || p.dialled > 65535), "public_ports."+strings.ToLower(p.use), "found %d, want a port from 1 to 65535", p.dialled)
	}
	return found
}

// behindProxy reports whether a proxy ends TLS for the web. QUIC and the encoders' protocols pass it by.
func (s Settings) behindProxy() bool { return s.HTTPListen != "" }

// webListen returns the address of the front.
func (s Settings) webListen() config.HostPort {
	return cmp.Or(s.HTTPListen, config.HostPort(s.listen(s.Port)))
}

// dialled returns the ports that clients dial, with the defaults filled in. That of a protocol which is off is 0.
func (s Settings) dialled() MappedPorts {
	ifOn := func(listening, mapped int) int {
		if listening == 0 {
			return 0
		}
		return cmp.Or(mapped, listening)
	}
	web := cmp.Or(s.Public.web, s.Port)
	return MappedPorts{
		web: web, QUIC: cmp.Or(s.Public.QUIC, web),
		RTMP: ifOn(s.RTMPPort, s.Public.RTMP), RTMPS: ifOn(s.RTMPSPort, s.Public.RTMPS),
		SRT: ifOn(s.SRTPort, s.Public.SRT), WHIP: ifOn(s.WHIPPort, s.Public.WHIP),
	}
}

// host returns the name in public addresses.
func (s Settings) host() string { return cmp.Or(s.interimName, s.Name) }

// url returns the URL of a port that clients dial, without a path.
func (s Settings) url(scheme string, port int) string {
	address := net.JoinHostPort(s.host(), strconv.Itoa(port))
	if scheme == "https" {
		address = strings.TrimSuffix(address, ":443")
	}
	return scheme + "://" + address
}

// webURL returns the URL at which such a port serves HTTP.
func (s Settings) webURL(port int) string {
	if s.local() {
		return s.url("http", port) + "/"
	}
	return s.url("https", port) + "/"
}

// publicURL returns the URL of the pages and the API, with a final slash.
func (s Settings) publicURL() string { return s.webURL(s.dialled().web) }

// maxEarlierNames bounds the earlier names of a server, each of which needs a certificate.
const maxEarlierNames = 10

// names returns all names of this machine. It has a certificate for each, and the front and the relay choose by SNI. The first
// is the setting name.
func (s Settings) names() []string { return append(s.currentNames(), s.EarlierNames...) }

// currentNames returns the name, and the machine's own if it has one.
func (s Settings) currentNames() []string {
	return slices.Compact([]string{s.Name, cmp.Or(s.OwnName, s.Name)})
}

// completeOwnName reports what is wrong with own_name.
func (s *Settings) completeOwnName() (found config.Problems) {
	if s.OwnName == "" {
		return nil
	}
	name, ok := certs.Identifier(text.Trim(s.OwnName))
	found.AddIf(!ok, "own_name", "want a host name such as a.example.com, without https:// or a port")
	found.AddIf(s.local(), "own_name", "needs the name that the servers share, as in 'moqmesh up live.example.com'")
	found.AddIf(name == s.Name, "own_name", "is the name that the servers share: want one that leads to this machine alone")
	s.OwnName = name
	return found
}

// completeEarlierNames adds the remembered names, removes repetitions and the current name,
// and reports what is not a name.
func (s *Settings) completeEarlierNames() (found config.Problems) {
	var names []string
	for _, written := range slices.Concat(s.EarlierNames, s.remembered) {
		name, ok := certs.Identifier(text.Trim(written))
		found.AddIf(!ok, "earlier_names", "found %.80q, want a host name or an IP address", written)
		if !slices.Contains(s.currentNames(), name) && !s.local() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	found.AddIf(len(s.EarlierNames) > maxEarlierNames, "earlier_names", "found %d names, want at most %d", len(s.EarlierNames), maxEarlierNames)
	s.EarlierNames, s.remembered = names[:min(len(names), maxEarlierNames)], nil
	return found
}
