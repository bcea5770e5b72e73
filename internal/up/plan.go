package up

import (
	"net"
	"net/url"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// plan is everything that the configuration files follow from.
type plan struct {
	Settings
	folder state.Folder
	member *state.Member // nil on the first server
	inner  innerPorts
	pin    string // SHA-256 of the self-signed certificate, without a name

	overriding   []string // flags whose settings are in the file too
	noTranscoder string   // why a server runs none; "" = it does
}

// innerPorts are the addresses on loopback.
type innerPorts struct {
	api, relayWeb, relayTCP, admin, whip, archive, hls string
	internal                                           map[string]string // by part
}

// The parts, by the names of their programs and files.
const (
	relayPart     = "relay"
	meterPart     = "meter"
	controlPart   = "control"
	ingestPart    = "ingest"
	archivePart   = "archive"
	hlsPart       = "hls"
	transcodePart = "transcode"
	fleetPart     = "fleet" // only a file
)

var allParts = []string{relayPart, meterPart, controlPart, ingestPart, archivePart, hlsPart, transcodePart}

var innerPortCount = 7 + len(allParts)

// freePorts chooses the inner ports. They follow from the public port, so they stay the same from start to start, and
// differ between two state folders on one machine. They lie below the range that the kernel hands out.
func (s Settings) freePorts() (innerPorts, error) {
	const first, blocks, blockSize = 10_000, 600, 16
	port := first + s.Port%blocks*blockSize
	free, err := ports.FreeAmong(loopback, innerPortCount, func() int {
		for port++; slices.ContainsFunc(s.publicPorts(false), func(p publicPort) bool { return p.number == port }); {
			port++
		}
		return port
	})
	if err != nil {
		return innerPorts{}, err
	}
	return innerPortsAt(free), nil
}

func innerPortsAt(free []string) innerPorts {
	p := innerPorts{free[0], free[1], free[2], free[3], free[4], free[5], free[6], make(map[string]string)}
	for i, part := range allParts {
		p.internal[part] = free[7+i]
	}
	return p
}

// values are settings by their dotted keys. nil keeps a key unset.
type values = map[string]any

// layers are the sources of a part's settings.
type layers struct {
	fixed    values       // connect the parts, and cannot be changed
	user     config.Table // from the settings file
	defaults values
}

// layers returns the settings of all parts of this machine.
func (p *plan) layers() map[string]layers {
	all := map[string]layers{relayPart: p.relay(), meterPart: p.meter()}
	if p.member == nil {
		all[controlPart], all[ingestPart], all[archivePart], all[hlsPart] = p.control(), p.ingest(), p.archive(), p.hls()
		if p.noTranscoder == "" {
			all[transcodePart] = p.transcode()
		}
	}
	for part, l := range all {
		l.defaults["internal.listen"] = p.inner.internal[part]
	}
	if p.member == nil {
		all[fleetPart] = p.fleet(p.relayURL())
	}
	return all
}

// node returns the id of the relay in the fleet.
func (p *plan) node() string {
	if p.member != nil {
		return p.member.ID
	}
	return "origin"
}

func (p *plan) relayURL() string { return p.url("https", p.Port) + "/" }

func (p *plan) apiURL() string {
	if p.member != nil {
		return p.member.API
	}
	return "http://" + p.inner.api + "/"
}

// metered adds the files through which a part learns of accounts and reports their usage.
func (p *plan) metered(part string, v values) values {
	v["auth.scope_file"], v["session_log.file"] = p.folder.Path(state.ScopeFile(part)), p.usageLog(part)
	return v
}

func (p *plan) usageLog(part string) string { return p.folder.Path("usage/" + part + ".jsonl") }

func (p *plan) relay() layers {
	certificate := []string{p.folder.Path(state.Certificate)}
	fixed := p.metered(relayPart, values{
		"listen.bind": p.listen(p.Port), "listen.tls.cert": certificate, "listen.tls.key": certificate, "listen.tls.acme": nil,
		"web.http.listen": p.inner.relayWeb, "web.trusted_proxies": []string{loopback},
		"admin.listen": p.inner.admin, "admin.key_file": p.folder.Path(state.AdminKey),
		"cluster.node": p.relayURL(),
	})
	defaults := values{}
	if p.member == nil {
		fixed["listen.tcp.bind"], fixed["auth.key"] = p.inner.relayTCP, p.folder.Path(state.PublicKey)
		defaults["drain_timeout"] = "1s" // every broadcast ends with this relay, so viewers have nowhere to move
		return layers{fixed, p.Relay, defaults}
	}
	fixed["cluster.token"], fixed["cluster.connect_api_cache"] = p.folder.Path(state.ClusterToken), p.folder.Path(state.PeerCache)
	fixed["cluster.connect_api"] = p.apiURL() + "v1/cluster/connect?token=" + url.QueryEscape(p.member.NodeToken)
	if p.local() { // so is the whole fleet, whose self-signed certificates change with each start
		defaults["connect.tls.insecure"] = true
	}
	return layers{fixed, p.Relay, defaults}
}

func (p *plan) meter() layers {
	key := state.MeterKey
	if p.member != nil {
		key = state.MemberKey
	}
	return layers{p.metered(relayPart, values{
		"node": p.node(), "api.key_file": p.folder.Path(key), "relay_pid_file": p.folder.Path("run/relay.pid"),
		"admin.url": "http://" + p.inner.admin, "admin.key_file": p.folder.Path(state.AdminKey),
	}), p.Meter, values{"api.url": []string{p.apiURL()}}}
}

func (p *plan) control() layers {
	fixed := values{
		"listen": p.inner.api, "public_url": p.webURL(p.Port), "trusted_proxies": []string{loopback}, "tls": nil,
		"fleet_file": p.folder.Path("run/fleet.json"), "store": p.folder.Path(state.Store), "store_file": nil,
		"meter_key_file": p.folder.Path(state.MeterKey), "operator_key_file": p.folder.Path(state.OperatorKey),
	}
	if p.pin != "" {
		fixed["relay_cert_sha256"] = []string{p.pin}
	}
	return layers{fixed, p.Control, values{}}
}

func (p *plan) fleet(relayURL string) layers {
	origin := values{"id": p.node(), "url": relayURL, "viewers": true}
	return layers{values{"home": p.Region, "regions": []values{{"id": p.Region, "origin": origin}}}, p.Fleet, values{"affinity": true}}
}

// service returns what makes a part a member of the fleet, with its public addresses.
func (p *plan) service(part string, urls ...string) (fixed, defaults values) {
	return values{
		"api.url": p.apiURL(), "api.key_file": p.folder.Path(state.MeterKey), "member.id": part, "member.region": p.Region,
		"connect.urls": []string{"tcp://" + p.inner.relayTCP + "/"}, "tls.cert": nil, "tls.acme": nil,
	}, values{"member.urls": urls} // a CDN may stand in front
}

// ingestURLs returns the public addresses of the ingest.
func (p *plan) ingestURLs(whip string) (urls []string) {
	for _, at := range []struct {
		scheme string
		port   int
	}{{"rtmps", p.RTMPSPort}, {"rtmp", p.RTMPPort}, {"srt", p.SRTPort}} {
		if at.port != 0 {
			urls = append(urls, p.url(at.scheme, at.port))
		}
	}
	if p.WHIPPort != 0 {
		urls = append(urls, whip)
	}
	return urls
}

func (p *plan) ingest() layers {
	fixed, defaults := p.service(ingestPart, p.ingestURLs(p.webURL(p.Port)+"whip/")...)
	fixed["rtmp"], fixed["rtmps"], fixed["srt"] = p.listen(p.RTMPPort), p.listen(p.RTMPSPort), p.listen(p.SRTPort)
	fixed["connect.inner"] = []string{p.relayURL() + "=tcp://" + p.inner.relayTCP + "/"}
	if fixed["whip"], fixed["whip_udp"] = nil, p.listen(p.WHIPPort); p.WHIPPort != 0 {
		fixed["whip"], defaults["whip_public"] = p.inner.whip, []string{net.JoinHostPort(p.Name, strconv.Itoa(p.WHIPPort))}
	}
	if p.RTMPSPort != 0 {
		certificate := []string{p.folder.Path(state.Certificate)}
		fixed["tls.cert"], fixed["tls.key"] = certificate, certificate
	}
	return layers{fixed, p.Ingest, defaults}
}

func (p *plan) archive() layers {
	fixed, defaults := p.service(archivePart, p.webURL(p.Port)+"archive/")
	fixed["listen"], fixed["connect.token_file"] = p.inner.archive, p.folder.Path(state.ClusterToken)
	defaults["folder"] = p.folder.Path("recordings")
	return layers{p.metered(archivePart, fixed), p.Archive, defaults}
}

func (p *plan) hls() layers {
	fixed, defaults := p.service(hlsPart, p.webURL(p.Port)+"hls/")
	fixed["listen"], fixed["connect.token_file"] = p.inner.hls, p.folder.Path(state.ClusterToken)
	fixed["archive.url"] = "http://" + p.inner.archive + "/"
	return layers{p.metered(hlsPart, fixed), p.HLS, defaults}
}
