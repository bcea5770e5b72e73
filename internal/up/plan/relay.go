package plan

import (
	"net/url"
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Relay describes a relay and its agent.
type Relay struct {
	Name      string // the name of the relay's files
	ID, URL   string // the relay's id and public URL in the fleet file
	RoutesURL string // the public URL of the relay's page of routes; "" = none

	Listen                         string // the address for QUIC
	Web                            string // the address for plain HTTP
	TCP                            string // the address for services that connect without TLS; "" = none
	Admin, Internal, AgentInternal string

	Certificates []string // files that each hold a certificate and its key; nil = the folder's one

	PeersURL string // the result of [PeersURL]; "" = the relay dials nobody
	Joined   bool   // whether the relay has joined the fleet of another machine
}

// PeersURL returns the URL at which a relay gets its links from a control API.
func PeersURL(api, nodeToken string) string {
	return api + "v1/cluster/connect?token=" + url.QueryEscape(nodeToken)
}

// Relay returns the settings of a relay.
func (p Plan) Relay(r Relay) Layers {
	certificate := r.Certificates
	if certificate == nil {
		certificate = []string{p.Folder.Path(state.Certificate)}
	}
	l := newLayers(r.Internal, Values{
		"listen.bind": r.Listen, "listen.tls.cert": certificate, "listen.tls.key": certificate, "listen.tls.acme": nil,
		"web.http.listen": r.Web, "web.trusted_proxies": []string{loopback},
		"admin.listen": r.Admin, "admin.key_file": p.Folder.Path(state.AdminKey),
		"cluster.node": r.URL,
	})
	p.addMetering(l, r.Name)
	p.addTrust(l)
	peerCache := state.PeerCache
	if !r.Joined {
		peerCache = "cache/" + r.Name + "-peers.json" // the folder may have several relays
		l.Fixed["listen.tcp.bind"] = r.TCP
		l.Fixed["auth.key"] = p.Folder.Path(state.PublicKey)
		l.Defaults["drain_timeout"] = "1s" // every broadcast ends with this machine, so viewers have nowhere to move
	}
	if r.PeersURL != "" {
		l.Fixed["cluster.connect_api"] = r.PeersURL
		l.Fixed["cluster.connect_api_cache"] = p.Folder.Path(peerCache)
		l.Fixed["cluster.token"] = p.Folder.Path(state.ClusterToken)
	}
	return l
}

// Agent returns the settings of the agent beside a relay.
func (p Plan) Agent(r Relay) Layers {
	key := state.MeterKey
	if r.Joined {
		key = state.MemberKey
	}
	l := newLayers(r.AgentInternal, Values{
		"node": r.ID, "api.key_file": p.Folder.Path(key), "relay_pid_file": filepath.Join(p.RunDir, r.Name+".pid"),
		"admin.url": "http://" + r.Admin, "admin.key_file": p.Folder.Path(state.AdminKey),
	})
	l.Defaults["api.url"] = []string{p.API}
	p.addMetering(l, r.Name)
	return l
}

func (r Relay) fleetEntry() Values {
	entry := Values{"id": r.ID, "url": r.URL}
	if r.RoutesURL != "" {
		entry["routes"] = r.RoutesURL
	}
	return entry
}
