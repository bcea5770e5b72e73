package up

import (
	"net"
	"net/url"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// layout is everything that the configuration files follow from.
type layout struct {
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

var allParts = []string{plan.RelayPart, plan.MeterPart, plan.ControlPart, plan.IngestPart, plan.ArchivePart, plan.HLSPart, plan.TranscodePart}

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

// layers returns the settings of all parts of this machine.
func (p *layout) layers() map[string]plan.Layers {
	all := map[string]plan.Layers{plan.RelayPart: p.relay(), plan.MeterPart: p.meter()}
	if p.member == nil {
		all[plan.ControlPart], all[plan.IngestPart], all[plan.ArchivePart], all[plan.HLSPart] = p.control(), p.ingest(), p.archive(), p.hls()
		if p.noTranscoder == "" {
			all[plan.TranscodePart] = p.transcode()
		}
	}
	for part, l := range all {
		l.Defaults["internal.listen"] = p.inner.internal[part]
	}
	if p.member == nil {
		all[plan.FleetPart] = p.fleet(p.relayURL())
	}
	return all
}

// node returns the id of the relay in the fleet.
func (p *layout) node() string {
	if p.member != nil {
		return p.member.ID
	}
	return "origin"
}

func (p *layout) relayURL() string { return p.url("https", p.Port) + "/" }

func (p *layout) apiURL() string {
	if p.member != nil {
		return p.member.API
	}
	return "http://" + p.inner.api + "/"
}

// metered adds the files through which a part learns of accounts and reports their usage.
func (p *layout) metered(part string, v plan.Values) plan.Values {
	v["auth.scope_file"], v["session_log.file"] = p.folder.Path(state.ScopeFile(part)), p.usageLog(part)
	return v
}

func (p *layout) usageLog(part string) string { return p.folder.Path("usage/" + part + ".jsonl") }

func (p *layout) relay() plan.Layers {
	certificate := []string{p.folder.Path(state.Certificate)}
	fixed := p.metered(plan.RelayPart, plan.Values{
		"listen.bind": p.listen(p.Port), "listen.tls.cert": certificate, "listen.tls.key": certificate, "listen.tls.acme": nil,
		"web.http.listen": p.inner.relayWeb, "web.trusted_proxies": []string{loopback},
		"admin.listen": p.inner.admin, "admin.key_file": p.folder.Path(state.AdminKey),
		"cluster.node": p.relayURL(),
	})
	defaults := plan.Values{}
	if p.member == nil {
		fixed["listen.tcp.bind"], fixed["auth.key"] = p.inner.relayTCP, p.folder.Path(state.PublicKey)
		defaults["drain_timeout"] = "1s" // every broadcast ends with this relay, so viewers have nowhere to move
		return plan.Layers{fixed, p.Relay, defaults}
	}
	fixed["cluster.token"], fixed["cluster.connect_api_cache"] = p.folder.Path(state.ClusterToken), p.folder.Path(state.PeerCache)
	fixed["cluster.connect_api"] = p.apiURL() + "v1/cluster/connect?token=" + url.QueryEscape(p.member.NodeToken)
	if p.local() { // so is the whole fleet, whose self-signed certificates change with each start
		defaults["connect.tls.insecure"] = true
	}
	return plan.Layers{fixed, p.Relay, defaults}
}

func (p *layout) meter() plan.Layers {
	key := state.MeterKey
	if p.member != nil {
		key = state.MemberKey
	}
	return plan.Layers{p.metered(plan.RelayPart, plan.Values{
		"node": p.node(), "api.key_file": p.folder.Path(key), "relay_pid_file": p.folder.Path("run/relay.pid"),
		"admin.url": "http://" + p.inner.admin, "admin.key_file": p.folder.Path(state.AdminKey),
	}), p.Meter, plan.Values{"api.url": []string{p.apiURL()}}}
}

func (p *layout) control() plan.Layers {
	fixed := plan.Values{
		"listen": p.inner.api, "public_url": p.webURL(p.Port), "trusted_proxies": []string{loopback}, "tls": nil,
		"fleet_file": p.folder.Path("run/fleet.json"), "store": p.folder.Path(state.Store), "store_file": nil,
		"meter_key_file": p.folder.Path(state.MeterKey), "operator_key_file": p.folder.Path(state.OperatorKey),
	}
	if p.pin != "" {
		fixed["relay_cert_sha256"] = []string{p.pin}
	}
	return plan.Layers{fixed, p.Control, plan.Values{}}
}

func (p *layout) fleet(relayURL string) plan.Layers {
	origin := plan.Values{"id": p.node(), "url": relayURL, "viewers": true}
	return plan.Layers{plan.Values{"home": p.Region, "regions": []plan.Values{{"id": p.Region, "origin": origin}}}, p.Fleet, plan.Values{"affinity": true}}
}

// service returns what makes a part a member of the fleet, with its public addresses.
func (p *layout) service(part string, urls ...string) (fixed, defaults plan.Values) {
	return plan.Values{
		"api.url": p.apiURL(), "api.key_file": p.folder.Path(state.MeterKey), "member.id": part, "member.region": p.Region,
		"connect.urls": []string{"tcp://" + p.inner.relayTCP + "/"}, "tls.cert": nil, "tls.acme": nil,
	}, plan.Values{"member.urls": urls} // a CDN may stand in front
}

// ingestURLs returns the public addresses of the ingest.
func (p *layout) ingestURLs(whip string) (urls []string) {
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

func (p *layout) ingest() plan.Layers {
	fixed, defaults := p.service(plan.IngestPart, p.ingestURLs(p.webURL(p.Port)+"whip/")...)
	fixed["rtmp"], fixed["rtmps"], fixed["srt"] = p.listen(p.RTMPPort), p.listen(p.RTMPSPort), p.listen(p.SRTPort)
	fixed["connect.inner"] = []string{p.relayURL() + "=tcp://" + p.inner.relayTCP + "/"}
	if fixed["whip"], fixed["whip_udp"] = nil, p.listen(p.WHIPPort); p.WHIPPort != 0 {
		fixed["whip"], defaults["whip_public"] = p.inner.whip, []string{net.JoinHostPort(p.Name, strconv.Itoa(p.WHIPPort))}
	}
	if p.RTMPSPort != 0 {
		certificate := []string{p.folder.Path(state.Certificate)}
		fixed["tls.cert"], fixed["tls.key"] = certificate, certificate
	}
	return plan.Layers{fixed, p.Ingest, defaults}
}

func (p *layout) archive() plan.Layers {
	fixed, defaults := p.service(plan.ArchivePart, p.webURL(p.Port)+"archive/")
	fixed["listen"], fixed["connect.token_file"] = p.inner.archive, p.folder.Path(state.ClusterToken)
	defaults["folder"] = p.folder.Path("recordings")
	return plan.Layers{p.metered(plan.ArchivePart, fixed), p.Archive, defaults}
}

func (p *layout) hls() plan.Layers {
	fixed, defaults := p.service(plan.HLSPart, p.webURL(p.Port)+"hls/")
	fixed["listen"], fixed["connect.token_file"] = p.inner.hls, p.folder.Path(state.ClusterToken)
	fixed["archive.url"] = "http://" + p.inner.archive + "/"
	return plan.Layers{p.metered(plan.HLSPart, fixed), p.HLS, defaults}
}
