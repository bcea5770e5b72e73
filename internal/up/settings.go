// Package up runs a whole service on one machine, or one more relay for it, from a state folder.
//
// [Run] turns [Settings] into the ordinary configuration files of the programs (layout.go), checks the ports and the name
// (ports.go, dns.go), and runs the programs as child processes. They stay separate, because a relay measures its own
// load, and a crash of the ingest must not reach viewers. This process owns the certificate and the public TCP port
// (front.go). The parts reach each other over loopback, so they work before DNS and the certificate do.
package up

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
)

// Settings are the content of up.toml.
type Settings struct {
	Name    string `key:"name" help:"public host name or IP address of this machine; without one, or with localhost, only this machine can connect"`
	OwnName string `key:"own_name" help:"host name that leads to this machine alone, where several servers share the name"`
	Region  string `key:"region" help:"id of the first server's region"`
	Bind    string `key:"bind" help:"IP address to listen on; default: all, or 127.0.0.1 without a name"`

	PublicURL      string          `key:"public_url" help:"https:// URL at which viewers reach this server, if a proxy or a port mapping is in between; it sets the name"`
	Public         MappedPorts     `key:"public_ports"`
	HTTPListen     config.HostPort `key:"http_listen" help:"address for plain HTTP from a proxy that ends TLS, such as 127.0.0.1:8080; port is then only opened for QUIC"`
	TrustedProxies []string        `key:"trusted_proxies" help:"addresses and networks of proxies whose X-Forwarded-For header is trusted; default: loopback if http_listen is there"`
	EarlierNames   []string        `key:"earlier_names" flag:"-" help:"other names that keep working; default: those that this machine has had"`

	Port      int `key:"port" help:"TCP port for HTTPS, and UDP port for QUIC; default: that of public_url, or 443, or 4443 without a name"`
	RTMPPort  int `key:"rtmp_port" help:"TCP port for RTMP; 0 = off"`
	RTMPSPort int `key:"rtmps_port" help:"TCP port for RTMP over TLS; 0 = off, which is the default without a name"`
	SRTPort   int `key:"srt_port" help:"UDP port for SRT; 0 = off"`
	WHIPPort  int `key:"whip_port" help:"UDP port for the media of WHIP; 0 = off"`

	Cert string          `key:"tls.cert" help:"PEM file of your own certificate chain, in place of ACME; reloaded when it changes"`
	Key  string          `key:"tls.key" help:"PEM file of its private key"`
	ACME certs.Authority `key:"acme"`

	Memory MemorySettings `key:"memory"`

	FrontListen config.HostPort `key:"front.internal.listen" flag:"-" help:"TCP address for the metrics of the proxy on the HTTPS port; keep it on loopback"`

	Relay     config.Table `key:"relay" flag:"-" help:"further settings of the relay"`
	Meter     config.Table `key:"meter" flag:"-" help:"further settings of its agent"`
	Control   config.Table `key:"control" flag:"-" help:"further settings of the control API"`
	Ingest    config.Table `key:"ingest" flag:"-" help:"further settings of the ingest"`
	Archive   config.Table `key:"archive" flag:"-" help:"further settings of the archive"`
	HLS       config.Table `key:"hls" flag:"-" help:"further settings of the HLS server"`
	Transcode config.Table `key:"transcode" flag:"-" help:"further settings of the transcoder, which runs if ffmpeg is installed"`
	Fleet     config.Table `key:"fleet" flag:"-" help:"further keys of the fleet file, such as alerts, prices_per_gb and cheapest_trees"`

	rtmpsChosen bool     // rtmps_port is set, and not just the default
	remembered  []string // the names of earlier runs, unless earlier_names is set
	interimName string   // the earlier name that stands in while Name has no certificate; "" = none does
}

// Schema describes the settings.
var Schema = config.New(
	Settings{Region: "main", RTMPPort: 1935, RTMPSPort: 1936, SRTPort: 8890, WHIPPort: 8889, ACME: certs.Authority{Directory: certs.DefaultAuthority.Directory}},
	config.Options{Program: "moqmesh up", Prefix: "MOQMESH_UP_"},
)

const loopback = "127.0.0.1"

// local reports whether only this machine can connect. The public port then speaks plain HTTP, which browsers treat
// as secure on loopback, and the relay has a self-signed certificate.
func (s Settings) local() bool { return s.Name == loopback }

// complete sets the values that depend on others, and reports what is wrong.
func (s *Settings) complete(acmeFolder string) (found config.Problems) {
	s.Name, _ = certs.Identifier(s.Name)
	found = s.readPublicURL()
	if s.Name == "" || s.Name == "localhost" {
		s.Name = loopback // for localhost, Chromium's WebTransport tries only ::1
	}
	if s.local() {
		found.AddIf(s.Cert != "", "tls.cert", "needs the name of this machine, as in 'moqmesh up live.example.com'")
		found.AddIf(s.Bind != "" && s.Bind != loopback, "bind", "needs the name of this machine: without one there is no TLS")
		s.Bind, s.Port = loopback, cmp.Or(s.Port, 4443)
	} else if _, ok := certs.Identifier(s.Name); !ok && s.PublicURL == "" {
		found.Add("name", errors.New("want a host name such as live.example.com, or an IP address, without https:// or a port"))
	}
	// Encoders would trust no certificate of this machine alone, and reach no port that a mapping lacks.
	if !s.rtmpsChosen && (s.local() || s.Public.RTMP != 0 && s.Public.RTMPS == 0) {
		s.RTMPSPort = 0
	}
	s.Port, s.ACME.Folder = cmp.Or(s.Port, s.Public.web, 443), cmp.Or(s.ACME.Folder, acmeFolder)
	found = append(found, s.completeProxy()...)
	found = append(found, s.completeOwnName()...)
	found = append(found, s.completeEarlierNames()...)
	_, err := netip.ParseAddr(s.Bind)
	found.AddIf(s.Bind != "" && err != nil, "bind", "want an IP address of this machine, without a port")
	found.Add("region", fleet.CheckID(s.Region))
	found = append(found, s.Memory.validate()...)
	ports := s.publicPorts(false)
	for i, p := range ports[1:] { // the first is checked with the second, or as an address
		for _, other := range ports[:i+1] {
			found.AddIf(other.network == p.network && other.number == p.number, p.key, "is the same as %s", other.key)
		}
		found.AddIf(p.number < 1 || p.number > 65535, p.key, "found %d, want a port from 1 to 65535", p.number)
	}
	found.AddIf((s.Cert == "") != (s.Key == ""), "tls.cert", "needs tls.key, and the other way round")
	if found != nil {
		return found
	}
	return append(s.tls().Validate(), s.tls().CheckFiles()...)
}

func (s Settings) tls() servertls.Config {
	switch {
	case s.local():
		return servertls.Config{Generate: []string{"localhost", loopback}}
	case s.Cert != "":
		return servertls.Config{Cert: []string{s.Cert}, Key: []string{s.Key}}
	}
	return servertls.Config{ACME: s.names(), Authority: s.ACME, Optional: s.EarlierNames, Proxied: s.behindProxy()}
}

// listen returns the address on which a public port is opened; "" for port 0.
func (s Settings) listen(port int) string {
	if port == 0 {
		return ""
	}
	return net.JoinHostPort(s.Bind, strconv.Itoa(port))
}
