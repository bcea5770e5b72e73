// Package testfleet runs our programs together for tests.
//
// A [Fleet] is configured by the plan of "moqmesh up". A test changes the settings that it is about, and starts the
// parts that it needs:
//
//	f := testfleet.New(t, testfleet.Options{NoAPI: true})
//	f.Archive.Set(testfleet.Settings{"record.broadcasts": "**"})
//	f.Start(t, f.Origin.Part, f.Archive)
//
// A [Stage] adds a page and a fake API to such a fleet, for tests of players. A [Site] runs the example files of
// configs/fleet instead of the plan, including those of earlier releases: several regions, with client certificates.
package testfleet

import (
	"net/http"
	"os/exec"
	"testing"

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
	// Edges is the number of edge relays. Without any, the origin serves the viewers.
	Edges int
}

// Fleet is one region, "east", in a state folder of its own.
type Fleet struct {
	base
	Folder state.Folder // the state folder, which is the working directory of all commands
	Origin *Relay
	Edges  []*Relay

	Control, Ingest, Archive, HLS, Transcoder *Part

	plan plan.Plan
}

// New configures a fleet, and starts nothing.
func New(t *testing.T, o Options) *Fleet {
	t.Helper()
	f := &Fleet{Folder: state.Folder(t.TempDir())}
	f.Bin = testproc.Program(t, "")
	f.Client = &http.Client{Timeout: testproc.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	f.writeKeys(t)
	f.plan.Home = "east"
	if !o.NoAPI {
		f.addControl(t)
	}
	f.addRelays(t, o.Edges)
	f.addServices(t)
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
	f.Control = p
	f.API = p.URL("")
	f.plan.API = p.URL("/")
	p.settings = f.plan.Control(plan.Control{
		Listen: p.Addr, Internal: p.internal, PublicURL: f.plan.API, RelayFingerprint: f.plan.Fingerprint,
	})
	p.ready = serves(p.URL("/health"))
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

// Command prepares one of our programs, to be run in the fleet's folder.
func (f *Fleet) Command(program string, args ...string) *exec.Cmd {
	cmd := f.command(program, args...)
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
