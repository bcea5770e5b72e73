package testfleet

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/topology"
	"github.com/moqmesh/moqmesh/token"
)

// Relay is a relay of a [Fleet]. It serves QUIC and HTTP at its address.
type Relay struct {
	*Part
	Agent *Part // the relay's agent; nil unless the relay is in the fleet file

	node plan.Relay
}

func (f *Fleet) newRelay(t *testing.T, name string) *Relay {
	p := f.newPart(t, plan.RelayPart, name)
	p.ready = serves(p.URL("/health"))
	return &Relay{Part: p, node: plan.Relay{
		Name: name, ID: name, URL: "https://" + p.Addr + "/",
		Listen: p.Addr, Web: p.Addr, Internal: p.internal, Admin: testproc.FreeAddr(t),
	}}
}

// addListedRelay configures a relay of the fleet file, and its agent.
func (f *Fleet) addListedRelay(t *testing.T, name string) *Relay {
	r := f.newRelay(t, name)
	r.Agent = f.newPart(t, plan.MeterPart, name+"-agent")
	r.node.AgentInternal = r.Agent.internal
	r.node.PeersURL = plan.PeersURL(f.plan.API, apitypes.NodeToken(MeterKey, r.node.URL))
	r.settings = f.plan.Relay(r.node)
	r.Agent.settings = f.plan.Agent(r.node)
	r.Agent.ready = exists(r.ScopeFile())
	return r
}

// AddRelay configures a relay that is not in the fleet file, with fixed links to peers.
func (f *Fleet) AddRelay(t *testing.T, name string, peers ...*Relay) *Relay {
	r := f.newRelay(t, name)
	r.settings = f.plan.Relay(r.node)
	f.openWithoutAPI(r.Part)
	var urls []string
	for _, peer := range peers {
		urls = append(urls, peer.PublicURL())
	}
	if urls != nil {
		r.SetLinks(urls...)
	}
	return r
}

// StartRelays starts the origins and the edges. With an API, which has to be running, it also starts their agents, and
// waits until the relays are up and know the fleet's account.
func (f *Fleet) StartRelays(t *testing.T) {
	t.Helper()
	for _, r := range f.Relays {
		if r.Agent != nil {
			f.Start(t, r.Agent)
		}
		f.Start(t, r.Part)
		if f.Scope != "" {
			r.AwaitAccount(t)
		}
	}
	if f.Control != nil {
		f.AwaitState(t, "up")
	}
}

// ID returns the relay's id in the fleet file.
func (r *Relay) ID() string { return r.node.ID }

// AccountURL returns the URL at which clients of the fleet's account connect to the relay.
func (r *Relay) AccountURL() string { return r.PublicURL() + r.fleet.Scope }

// PublicURL returns the URL at which clients and peers reach the relay over QUIC.
func (r *Relay) PublicURL() string { return r.node.URL }

// SetLinks gives the relay fixed links in place of those from the API.
func (r *Relay) SetLinks(urls ...string) {
	r.Set(Settings{
		"cluster.connect": urls, "cluster.token": r.fleet.Folder.Path(state.ClusterToken),
		"cluster.connect_api": nil, "cluster.connect_api_cache": nil,
	})
}

// GenerateCertificate has the relay make a certificate of its own at each start, and trust those of its peers.
func (r *Relay) GenerateCertificate() {
	r.Set(Settings{
		"listen.tls.generate": "127.0.0.1", "listen.tls.cert": nil, "listen.tls.key": nil,
		"connect.tls.insecure": true, "connect.tls.fingerprint": nil,
	})
}

// AwaitAccount waits until the relay knows the fleet's account.
func (r *Relay) AwaitAccount(t *testing.T) {
	t.Helper()
	testproc.Eventually(t, r.name+" knows the account", func() error {
		text, err := os.ReadFile(r.ScopeFile())
		if err != nil {
			return err
		}
		file, err := token.ParseScopeFile(text)
		if err != nil {
			return err
		}
		loaded, err := r.admin().State(t.Context())
		if _, listed := file.Scopes[r.fleet.Scope]; err == nil && (!listed || loaded.ScopeRev < file.Rev) {
			err = testproc.ErrNotYet
		}
		return err
	})
}

func (r *Relay) admin() *admin.Client {
	return &admin.Client{URL: "http://" + r.node.Admin, Key: func() string { return AdminKey }}
}

// Routes returns the relay's links, and its routes to a broadcast of the fleet's account.
func (r *Relay) Routes(broadcast string) (routes topology.Routes, err error) {
	body, err := Get(r.InternalURL("/routes?format=json&why=" + r.fleet.Scope + "/" + broadcast))
	if err == nil {
		err = json.Unmarshal([]byte(body), &routes)
	}
	return routes, err
}

// Cordon makes the relay refuse new viewers as if it were full, or take them again.
func (r *Relay) Cordon(t *testing.T, on bool) {
	t.Helper()
	must(t, r.admin().Cordon(t.Context(), on))
}

// ForClients returns the running relay in the form that the publishers and viewers of package testrelay take.
func (r *Relay) ForClients(t *testing.T) *testrelay.Relay {
	t.Helper()
	running := &testrelay.Relay{Kind: testrelay.Kinds["ours"], Addr: r.Addr, Process: r.Process}
	running.AwaitReady(t)
	return running
}
