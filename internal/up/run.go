package up

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/notify"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// A part is restarted after firstRestart. The wait doubles up to lastRestart while it keeps failing.
const (
	firstRestart = 250 * time.Millisecond
	lastRestart  = 10 * time.Second
)

// machine is one run of the command.
type machine struct {
	*layout
	options   Options
	record    state.Record
	budget    budget
	log       *slog.Logger
	started   atomic.Bool
	runner    parts.Runner
	certs     servertls.Certificates
	certified chan struct{} // closed once the public port is served with a certificate
	// frontSecret lets the front open trunks to the parts.
	frontSecret string
}

// Run runs the server or member of a folder until ctx ends.
func Run(ctx context.Context, o Options) error {
	o.Notices = launch.OneByOne(o.Notices)
	m := &machine{options: o, certified: make(chan struct{}), frontSecret: rand.Text()}
	m.log, _ = logging.New(o.Notices, logging.Config{Level: "warn"})
	lock, err := o.Folder.Lock(ctx, func() { m.say("Waiting for the processes of the last run to stop.") })
	if err == nil {
		defer lock.Release()
		if err = m.prepare(ctx); err == nil {
			err = m.run(ctx, lock)
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (m *machine) say(format string, args ...any) {
	_, _ = fmt.Fprintf(m.options.Notices, format+"\n", args...)
}

// prepare finds every mistake that it can before it saves the flags or starts anything.
func (m *machine) prepare(ctx context.Context) (err error) {
	m.record, m.layout, err = load(m.options)
	if err != nil {
		return err
	}
	for _, flag := range m.overriding {
		m.say("The remembered flag --%s overrides the settings file. To remove it, start once with --%[1]s=", flag)
	}
	if err := m.chooseRole(); err != nil {
		return err
	}
	for _, warning := range m.findFFmpeg(ctx) {
		m.say("Warning: %s", warning)
	}
	if m.noTranscoder != "" && ctx.Err() == nil {
		m.say("Running without a transcoder, so viewers get only the renditions that encoders send. %s", m.noTranscoder)
	}
	for part := range m.layers() {
		if _, err := exec.LookPath(filepath.Join(m.options.Bin, "moqmesh-"+part)); err != nil && part != plan.FleetPart {
			return fmt.Errorf("moqmesh-%s is missing from %s: install all programs there, or name their folder with --bin", part, m.options.Bin)
		}
	}
	if err := m.divideMemory(); err != nil {
		return err
	}
	if err := m.awaitPorts(ctx, m.member != nil); err != nil {
		return err
	}
	if m.inner, err = m.freePorts(); err != nil {
		return err
	}
	if m.certs, err = m.tls().Open(ctx, m.log); err != nil {
		return err
	}
	if m.local() {
		m.pin = m.certs.Store.SHA256()
	}
	if err := m.shareCertificate(); err != nil {
		return err
	}
	if _, err := m.folder.Ensure(state.AdminKey, parts.NewKey("")); err != nil {
		return err
	}
	return m.folder.Save(m.record)
}

func (m *machine) run(ctx context.Context, lock state.Lock) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var front sync.WaitGroup
	defer front.Wait()
	serving, stop := context.WithCancel(context.WithoutCancel(ctx)) // viewers use the front while the parts drain
	defer stop()
	router := m.router(m.frontSecret)
	if m.certs.Store.SHA256() != "" { // otherwise the front checks more than this
		front.Go(func() {
			if _, err := lookUp(serving, m.Name); err != nil && serving.Err() == nil {
				m.say("%v.", err)
			}
		})
	}
	front.Go(func() { fail(m.serveFront(serving, router)) })

	m.runner = parts.Runner{
		Bin: m.options.Bin, Dir: m.folder.Path("run"), Logs: m.folder.Path("logs"), Failed: fail,
		Policy: launch.Service{Notices: m.options.Notices, Again: firstRestart, MaxAgain: lastRestart, Files: []*os.File{lock.Parts}},
		Echo: func(p parts.Part) io.Writer {
			return &echo{to: m.options.Notices, part: p.File, all: m.options.Verbose, started: &m.started}
		},
	}
	defer m.runner.Stop()
	notify.Tell(notify.Ready) // a certificate may take longer than systemd waits
	defer notify.Tell(notify.Stopping)
	if m.member != nil {
		return m.runMember(ctx)
	}
	return m.runServer(ctx)
}

// part describes a program that is ready when its internal listener answers at a path.
func (m *machine) part(name, path string) parts.Part {
	p := parts.Part{Name: "moqmesh-" + name, File: name, Program: "moqmesh-" + name, Ready: func(context.Context) bool { return true }}
	p.Env = []string{m.budget.variable(name), httpserve.BehindFront + "=" + m.frontSecret}
	if addr, _ := m.layers()[name].Merged().Get("internal.listen").(string); addr != "" {
		p.Ready = launch.Serves("http://" + addr + path)
	}
	return p
}

// require starts a part that the following ones need, and waits for as long as it takes.
func (m *machine) require(ctx context.Context, p parts.Part) error {
	stage, err := m.runner.Start(p)
	for said := false; err == nil; said = true {
		late := stage.Await(ctx)
		if late == nil {
			break
		}
		if err = context.Cause(ctx); err == nil && !said {
			m.say("Still waiting for %v", late)
		}
	}
	return err
}

// startRelay starts the agent, and then the relay, which needs the accounts that the agent fetches.
func (m *machine) startRelay(ctx context.Context) error {
	agent := m.part(plan.MeterPart, "")
	agent.Ready = launch.FileExists(m.folder.Path(state.ScopeFile(plan.RelayPart)))
	if err := m.require(ctx, agent); err != nil {
		return err
	}
	return m.require(ctx, m.part(plan.RelayPart, "/health"))
}

func (m *machine) awaitCertificate(ctx context.Context) error {
	select {
	case <-m.certified:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (m *machine) ready(s Summary) {
	m.started.Store(true)
	m.options.Ready(s)
}

func (m *machine) writeFiles() error {
	return plan.WriteFiles(state.Folder(m.folder.Path("run")), m.layers())
}
