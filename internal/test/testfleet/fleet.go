// Package testfleet runs our programs together for tests.
//
// A [Fleet] is configured by the plan of "moqmesh up". A test changes the settings that it is about, and starts the
// parts that it needs:
//
//	f := testfleet.New(t, testfleet.Options{NoAPI: true})
//	f.Archive.Set(testfleet.Settings{"record.broadcasts": "**"})
//	f.Start(t, f.Origin.Part, f.Archive)
//
// A [Stage] adds a page and a fake API to such a fleet, for tests of players.
package testfleet

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Settings are the settings of a program by their dotted keys. nil leaves a key to the program's default.
type Settings = plan.Values

// Options choose the shape of a [Fleet].
type Options struct {
	// NoAPI leaves out the control API and the agents. Everybody may then publish, watch and rewind.
	NoAPI bool
	// Edges is the number of edge relays in the home region, "east". Without any, the origin serves the viewers.
	Edges int
	// Regions are further regions. They need the API.
	Regions []Region
	// TLS gives the fleet a certificate authority, as in docs/tasks/fleet.md. The API, the relays and the archive
	// then serve HTTPS, and client certificates take the place of cluster tokens and node tokens.
	TLS bool
}

// Fleet is a set of programs in a state folder of its own.
type Fleet struct {
	Folder state.Folder // the state folder, which is the working directory of all commands
	Bin    string       // the folder of the programs that are started from now on
	Env    []string     // additional variables of the programs that are started from now on
	CA     *testcert.CA // the authority that all programs trust; nil without [Options.TLS]

	API     string       // the URL of the control API, without a final slash
	Client  *http.Client // the client for the API
	Account string       // the key of the account that OpenAccount has created
	Scope   string       // the scope of the account that OpenAccount has created

	Origin *Relay   // the origin of the home region
	Edges  []*Relay // the edges of all regions
	Relays []*Relay // the origins and edges of all regions

	Control, Ingest, Archive, HLS, Transcoder *Part

	plan      plan.Plan
	fleetFile plan.Layers
}

// New configures a fleet, and starts nothing.
func New(t *testing.T, o Options) *Fleet {
	t.Helper()
	f := &Fleet{Folder: state.Folder(t.TempDir()), Bin: testproc.Program(t, "")}
	f.Client = &http.Client{Timeout: testproc.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	f.writeKeys(t)
	f.plan.Home = "east"
	if o.TLS {
		f.addAuthority(t)
	}
	if !o.NoAPI {
		f.addControl(t)
	}
	f.addRegions(t, append([]Region{{ID: f.plan.Home, Edges: o.Edges}}, o.Regions...))
	f.addServices(t)
	if o.TLS {
		f.useCertificates(t)
	}
	return f
}

func (f *Fleet) writeKeys(t *testing.T) {
	must(t, f.Folder.MakeSubfolders())
	f.Write(t, state.MeterKey, MeterKey)
	f.Write(t, state.OperatorKey, OperatorKey)
	f.Write(t, state.AdminKey, AdminKey)
	local, err := plan.NewLocal(f.Folder)
	must(t, err)
	f.plan = local
}

func (f *Fleet) addControl(t *testing.T) {
	p := f.newPart(t, plan.ControlPart, plan.ControlPart)
	p.https = f.CA != nil
	f.Control = p
	f.API = p.URL("")
	f.plan.API = p.URL("/")
	p.settings = f.plan.Control(plan.Control{
		Listen: p.Addr, Internal: p.internal, PublicURL: f.plan.API, RelayFingerprint: f.plan.Fingerprint,
	})
	p.ready = func() error { return f.Ask("GET", "/health", "", nil, nil) }
}

func (f *Fleet) addServices(t *testing.T) {
	f.plan.Origins = []string{f.Origin.PublicURL()}
	f.Ingest = f.AddIngest(t, plan.IngestPart)
	f.Archive = f.newPart(t, plan.ArchivePart, plan.ArchivePart)
	f.Archive.settings = f.plan.Archive(f.Archive.service("http"))
	f.Archive.Set(Settings{"retention.min_free": 0}) // the test machine's disk may be nearly full
	f.HLS = f.newPart(t, plan.HLSPart, plan.HLSPart)
	f.HLS.settings = f.plan.HLS(f.HLS.service("http"), f.Archive.service("http"))
	f.Transcoder = f.newPart(t, plan.TranscodePart, plan.TranscodePart)
	f.Transcoder.settings = f.plan.Transcoder(plan.Service{Internal: f.Transcoder.internal})
	f.openWithoutAPI(f.Archive)
	f.openWithoutAPI(f.HLS)
}

// AddIngest configures one more ingest, which takes RTMP at its address.
func (f *Fleet) AddIngest(t *testing.T, name string) *Part {
	p := f.newPart(t, plan.IngestPart, name)
	p.settings = f.plan.Ingest(p.service("rtmp"))
	if f.Control != nil {
		p.Set(Settings{"member.id": name})
	}
	return p
}

// openWithoutAPI lets everybody use a part, if the fleet has no API that would issue tokens.
func (f *Fleet) openWithoutAPI(p *Part) {
	if f.Control == nil {
		p.Set(Settings{"auth.public": []string{"**", "**/.rewind/*"}})
	}
}

// Start starts parts in turn, each when the one before is ready. A part that has ended can be started again.
func (f *Fleet) Start(t *testing.T, parts ...*Part) {
	t.Helper()
	for _, p := range parts {
		p.StartCommand(t, p.Command(t))
	}
}

// StartAll starts the API, then the relays with their agents, and waits until all are up.
func (f *Fleet) StartAll(t *testing.T) {
	t.Helper()
	f.Start(t, f.Control)
	f.StartRelays(t)
}

// Command prepares one of our programs, to be run in the fleet's folder.
func (f *Fleet) Command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(f.Bin, program), args...)
	cmd.Env = append(os.Environ(), f.Env...)
	if f.CA != nil {
		cmd.Env = append(cmd.Env, "SSL_CERT_FILE="+f.CAFile())
	}
	cmd.Dir = string(f.Folder)
	return cmd
}

// Write creates or replaces a file in the fleet's folder.
func (f *Fleet) Write(t *testing.T, name, text string) {
	t.Helper()
	must(t, f.Folder.Write(name, text))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
