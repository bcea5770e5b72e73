package testfleet

import (
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Part is one program of a [Fleet].
type Part struct {
	*testproc.Process        // the part's latest process; nil before its first start
	Addr              string // the address at which the part serves its clients

	fleet    *Fleet
	program  string
	name     string // the name of the part's files
	internal string // the address of the part's internal listener
	https    bool   // whether the part serves HTTPS at its address, instead of plain HTTP
	settings plan.Layers
	ready    func() error
}

func (f *Fleet) newPart(t *testing.T, kind, name string) *Part {
	p := &Part{fleet: f, program: "moqmesh-" + kind, name: name, Addr: testproc.FreeAddr(t), internal: testproc.FreeAddr(t)}
	p.ready = serves(p.InternalURL("/ready"))
	return p
}

func (p *Part) service(scheme string) plan.Service {
	return plan.Service{Listen: p.Addr, Internal: p.internal, URLs: []string{scheme + "://" + p.Addr}}
}

// URL returns the HTTP or HTTPS URL of a path at the part's address.
func (p *Part) URL(path string) string {
	if p.https {
		return "https://" + p.Addr + path
	}
	return "http://" + p.Addr + path
}

// InternalURL returns the URL of a path at the part's internal listener.
func (p *Part) InternalURL(path string) string { return "http://" + p.internal + path }

// Set changes settings of the part, for its next start or reload.
func (p *Part) Set(changes Settings) { p.settings = p.settings.With(changes) }

// Command writes the part's configuration file, and prepares its program with args and then that file.
func (p *Part) Command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return p.fleet.Command(p.program, append(args, p.fleet.writeSettings(t, p.name, p.settings))...)
}

// StartCommand starts the part by a [Part.Command] that the test may have changed, and waits until it is ready.
func (p *Part) StartCommand(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	p.Process = testproc.Start(t, p.name, cmd)
	p.fleet.Write(t, p.name+".pid", strconv.Itoa(p.PID()))
	testproc.Eventually(t, p.name+" is ready", func() error {
		if !p.Running() {
			t.Fatalf("%s has ended at its start: %v", p.name, p.Err)
		}
		return p.ready()
	})
}

// Reload has the running part read its changed settings.
func (p *Part) Reload(t *testing.T) {
	t.Helper()
	p.fleet.writeSettings(t, p.name, p.settings)
	p.Signal(syscall.SIGHUP)
}

// SessionLog returns the path of the part's session log.
func (p *Part) SessionLog() string { return p.fleet.plan.UsageLog(p.name) }

// ScopeFile returns the path of the part's scope file.
func (p *Part) ScopeFile() string { return p.fleet.Folder.Path(state.ScopeFile(p.name)) }

// writeSettings writes the configuration file of a part, and returns its path.
func (f *Fleet) writeSettings(t *testing.T, part string, settings plan.Layers) string {
	t.Helper()
	name, content, err := settings.File(part)
	must(t, err)
	f.Write(t, name, string(content))
	return f.Folder.Path(name)
}
