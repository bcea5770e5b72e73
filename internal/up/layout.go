package up

import (
	"cmp"
	"net"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// layout is everything that the configuration files follow from. Once a machine runs with it, it does not change.
type layout struct {
	Settings
	folder state.Folder
	member *state.Member // nil on a server
	inner  innerPorts
	pin    string // SHA-256 of the self-signed certificate, without a name
	// meterKey is the key from which the first server's node token follows; "" = it has not been read yet.
	meterKey string
	budget   budget
	certs    servertls.Certificates

	servers      serverGroup
	database     *database // nil without PostgreSQL
	ownNameWaits bool      // whether own_name is not used yet, because it has no certificate

	locate       func(config.Problems) config.Problems // adds their places in the settings
	overriding   []string                              // flags whose settings are in the file too
	noTranscoder string                                // why a server runs none; "" = it does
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
	shared, relay := p.shared(), p.relay()
	all := make(map[string]plan.Layers)
	add := func(part string, user config.Table, l plan.Layers) {
		l.User = user
		all[part] = l
	}
	add(plan.RelayPart, p.Relay, shared.Relay(relay))
	add(plan.MeterPart, p.Meter, shared.Agent(relay))
	if p.member != nil {
		if p.local() { // so is the whole fleet, whose self-signed certificates change with each start
			all[plan.RelayPart].Defaults["connect.tls.insecure"] = true
		}
		if len(p.member.Instances) > 0 {
			all[plan.MeterPart].Defaults["api.url"] = p.member.Instances
		}
		return all
	}
	web := p.publicURL()
	add(plan.ControlPart, p.Control, shared.Control(plan.Control{
		Listen: p.inner.api, Internal: p.inner.internal[plan.ControlPart], PublicURL: web, RelayFingerprint: p.pin,
		Postgres: p.usesPostgres(),
	}))
	add(plan.IngestPart, p.Ingest, p.ingest())
	archive := p.service(plan.ArchivePart, p.inner.archive, web+"archive/")
	add(plan.ArchivePart, p.Archive, shared.Archive(archive))
	add(plan.HLSPart, p.HLS, shared.HLS(p.service(plan.HLSPart, p.inner.hls, web+"hls/"), archive))
	all[plan.HLSPart].Fixed["resume_file"] = p.folder.Path(hlsResumeFile)
	if p.noTranscoder == "" {
		add(plan.TranscodePart, p.Transcode, shared.Transcoder(p.service(plan.TranscodePart, "")))
	}
	all[plan.FleetPart] = p.fleet(p.relayURL())
	p.connectServers(all)
	return all
}

// shared returns the plan of this machine.
func (p *layout) shared() plan.Plan {
	return plan.Plan{
		Folder: p.folder, RunDir: p.folder.Path("run"), API: p.apiURL(), Home: p.Region,
		Origins: []string{"tcp://" + p.inner.relayTCP + "/"},
	}
}

// node returns the id of the relay in the fleet.
func (p *layout) node() string {
	if p.member != nil {
		return p.member.ID
	}
	return p.serverID()
}

func (p *layout) relayURL() string { return p.own().url("https", p.dialled().QUIC) + "/" }

func (p *layout) apiURL() string {
	if p.member != nil {
		return p.member.API
	}
	return "http://" + p.inner.api + "/"
}

func (p *layout) relay() plan.Relay {
	r := plan.Relay{
		Name: plan.RelayPart, ID: p.node(), URL: p.relayURL(), Joined: p.member != nil,
		Certificates: p.usedCertificatePaths(), Listen: p.listen(p.Port), Web: p.inner.relayWeb, TCP: p.inner.relayTCP, Admin: p.inner.admin,
		Internal: p.inner.internal[plan.RelayPart], AgentInternal: p.inner.internal[plan.MeterPart],
	}
	if r.Joined {
		r.URL = cmp.Or(p.member.URL, r.URL) // until the API has accepted a new one
		r.PeersURL = plan.PeersURL(p.apiURL(), p.member.NodeToken)
	} else if p.asksForPeers() {
		r.PeersURL = p.serverPeersURL(p.apiURL(), r.URL)
	}
	return r
}

// asksForPeers reports whether a server's relay gets its links from the API. One with a name of its own may get a twin at any
// time. With cheapest_trees it asks although it dials none, since the API plans only for relays that ask.
func (p *layout) asksForPeers() bool {
	trees := p.Fleet.Get("cheapest_trees")
	return p.own().Name != p.Name || trees != nil && trees != false
}

func (p *layout) serverPeersURL(api, relayURL string) string {
	return plan.PeersURL(api, apitypes.NodeToken(p.meterKey, relayURL))
}

func (p *layout) readMeterKey() (err error) {
	p.meterKey, err = p.folder.Read(state.MeterKey)
	return err
}

func (p *layout) service(part, listen string, urls ...string) plan.Service {
	return plan.Service{Listen: listen, Internal: p.inner.internal[part], URLs: urls}
}

// ingestURLs returns the public addresses of the ingest.
func (p *layout) ingestURLs(whip string) (urls []string) {
	dialled := p.dialled()
	for _, at := range []struct {
		scheme string
		port   int
	}{{"rtmps", dialled.RTMPS}, {"rtmp", dialled.RTMP}, {"srt", dialled.SRT}} {
		if at.port != 0 {
			urls = append(urls, p.url(at.scheme, at.port))
		}
	}
	if p.WHIPPort != 0 {
		urls = append(urls, whip)
	}
	return urls
}

// ingest returns the settings of the ingest, with all protocols that have a port.
func (p *layout) ingest() plan.Layers {
	urls := p.ingestURLs(p.publicURL() + "whip/")
	l := p.shared().Ingest(p.service(plan.IngestPart, p.listen(p.RTMPPort), urls...)).With(plan.Values{
		"rtmps": p.listen(p.RTMPSPort), "srt": p.listen(p.SRTPort), "whip": nil, "whip_udp": p.listen(p.WHIPPort),
		"connect.inner": []string{p.relayURL() + "=tcp://" + p.inner.relayTCP + "/"},
	})
	if p.WHIPPort != 0 {
		l.Fixed["whip"] = p.inner.whip
		l.Defaults["whip_public"] = []string{net.JoinHostPort(p.own().host(), strconv.Itoa(p.dialled().WHIP))}
	}
	if p.RTMPSPort != 0 {
		l.Fixed["tls.cert"], l.Fixed["tls.key"] = p.certificatePaths(), p.certificatePaths()
	}
	return l
}
