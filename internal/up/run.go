package up

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/notify"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// A part is restarted after firstRestart. The wait doubles up to lastRestart while it keeps failing.
const (
	firstRestart = 250 * time.Millisecond
	lastRestart  = 10 * time.Second
)

// machine is one run of the command, seen with one layout. The front has a machine of its own, whose layout is the one with which
// it was started. All other code gets only folder and member from there, and the rest from [supervisor.current].
type machine struct {
	*layout
	*supervisor
	certified chan struct{} // closed once this front serves the public port with a certificate
}

// supervisor is what outlasts a reload. One goroutine starts the parts, and then makes all changes to them; the fields from
// lock on belong to it. Other goroutines get changes made with [machine.change].
type supervisor struct {
	options Options
	log     *slog.Logger
	// frontSecret lets the front open trunks to the parts.
	frontSecret string
	fail        context.CancelCauseFunc // ends the run

	latest   atomic.Pointer[layout]
	routes   atomic.Pointer[http.Handler] // the router of the latest layout
	running  atomic.Bool                  // whether the parts have been started, so that changes can be made
	started  atomic.Bool                  // whether the summary has been printed
	servable latch                        // opens once the public port is served with a certificate
	changes  chan func(context.Context)
	// conditions are sent to the control API, which makes alerts of them. Any goroutine may raise and clear them.
	conditions condition.Set

	holds parts.Holds // keeps requests waiting while their part restarts

	lock      state.Lock
	inherited *handover              // from the earlier program in this process, until the upgrade is finished; nil = none
	upgrading map[string]earlierPart // by part, while an upgrade replaces them; otherwise nil
	fallbacks map[string]*os.File    // the earlier programs of parts whose new ones have failed
	record    state.Record
	runner    parts.Runner
	front     runningFront
}

func newMachine(o Options) *machine {
	o.Notices = launch.OneByOne(o.Notices)
	s := &supervisor{options: o, frontSecret: rand.Text(), servable: newLatch(), changes: make(chan func(context.Context))}
	s.fallbacks = make(map[string]*os.File)
	s.log, _ = logging.New(o.Notices, logging.Config{Level: "warn"})
	return &machine{supervisor: s}
}

// current returns the layout that is in force. Any goroutine may call it.
func (s *supervisor) current() *layout { return s.latest.Load() }

// Run runs the server or member of a folder until ctx ends.
func Run(ctx context.Context, o Options) error {
	m := newMachine(o)
	err := m.takeFolder(ctx)
	if err == nil {
		defer m.lock.Release()
		if err = m.prepare(ctx); err == nil {
			err = m.run(ctx)
		} else if m.inherited != nil && ctx.Err() == nil {
			err = m.inherited.handBack(err)
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// takeFolder locks the folder, or takes it over from the earlier program in this process.
func (m *machine) takeFolder(ctx context.Context) error {
	h, err := takeHandover(m.options.Folder)
	if h != nil {
		m.inherit(h)
	} else if err == nil {
		m.lock, err = m.options.Folder.Lock(ctx, func() { m.say("Waiting for the processes of the last run to stop.") })
	}
	return err
}

func (m *machine) say(format string, args ...any) {
	_, _ = fmt.Fprintf(m.options.Notices, format+"\n", args...)
}

// prepare finds every mistake that it can before it saves the flags or starts anything.
func (m *machine) prepare(ctx context.Context) error {
	record, p, err := load(m.options)
	if err != nil {
		return err
	}
	m.record, m.layout = record, p
	for _, flag := range p.overriding {
		m.say("The remembered flag --%s overrides the settings file. To remove it, start once with --%[1]s=", flag)
	}
	if err := m.chooseRole(p); err != nil {
		return err
	}
	if err := m.complete(ctx, p, nil); err != nil {
		return err
	}
	if err := m.enact(p); err != nil {
		return err
	}
	err = m.folder.Save(m.record)
	if fsutil.IsFull(err) && len(m.options.Flags) == 0 && m.folder.Has(state.RecordFile) { // the archive may be able to make room
		m.say("Warning: %v.", err)
		return nil
	}
	return err
}

func (m *machine) run(ctx context.Context) error {
	ctx, m.fail = context.WithCancelCause(ctx)
	defer m.fail(nil)
	defer m.front.close() // viewers use the front while the parts drain
	if err := m.startFront(ctx); err != nil {
		if m.inherited != nil && ctx.Err() == nil {
			return m.inherited.handBack(err)
		}
		return err
	}
	m.runner = parts.Runner{
		Bin: m.options.Bin, Dir: m.folder.Path("run"), Logs: m.folder.Path("logs"), Failed: m.fail,
		Health: newPartHealth(&m.conditions), Inherited: m.inherited.parts(),
		Policy: launch.Service{Notices: m.options.Notices, Again: firstRestart, MaxAgain: lastRestart, Files: []*os.File{m.lock.Parts}},
		Echo: func(p parts.Part) io.Writer {
			return &echo{to: m.options.Notices, part: p.File, all: m.options.Verbose, started: &m.started}
		},
	}
	if m.inherited == nil { // the parts of a service that was killed stop in order
		m.forgetPlaylists()
	}
	defer m.forgetPlaylists()
	defer m.runner.Stop()
	var background sync.WaitGroup
	defer background.Wait()
	defer m.fail(nil)
	background.Go(func() { m.serveRequests(ctx) })
	background.Go(func() { m.reloadOnHangups(ctx) })
	background.Go(func() { m.feedWatchdog(ctx) })
	background.Go(func() { m.endInterim(ctx) })
	notify.Tell(notify.Ready) // a certificate may take longer than systemd waits
	defer func() { notify.Tell(notify.StoppingWithin(m.runner.StopTimeout())) }()
	if m.member != nil {
		return m.runMember(ctx)
	}
	return m.runServer(ctx)
}

// part describes a program of the current layout.
func (m *machine) part(name string) parts.Part {
	p := m.current()
	layers := p.layers()[name]
	_, content, _ := layers.File(name) // valid settings always encode
	part := parts.Part{
		Name: "moqmesh-" + name, File: name, Program: "moqmesh-" + name, Config: strings.TrimSpace(string(content)),
		Env:   []string{p.budget.variable(name), httpserve.BehindFront + "=" + m.frontSecret},
		Ready: func(context.Context) bool { return true },
		Drain: drainTimeout(name, content),
	}
	if addr := monitoringAddress(layers); addr != "" {
		part.Alive = launch.Serves("http://" + addr + "/health")
		part.Ready = part.Alive
		if slices.Contains([]string{plan.ArchivePart, plan.HLSPart, plan.IngestPart}, name) {
			part.Ready = launch.Serves("http://" + addr + "/ready")
		}
	}
	if earlier := m.fallbacks[name]; earlier != nil {
		part.Program = openPath(earlier)
	}
	switch name {
	case plan.ControlPart:
		part.Command = "serve"
	case plan.MeterPart:
		part.Ready = launch.FileExists(m.folder.Path(state.ScopeFile(plan.RelayPart)))
	}
	return part
}

// monitoringAddress returns where a part is asked for its health; "" = nowhere.
func monitoringAddress(layers plan.Layers) string {
	address, _ := layers.Merged().Get("internal.listen").(string)
	return address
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
	if err := m.require(ctx, m.part(plan.MeterPart)); err != nil {
		return err
	}
	return m.require(ctx, m.part(plan.RelayPart))
}

func (m *machine) awaitCertificate(ctx context.Context) error {
	select {
	case <-m.servable.done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (m *machine) ready(s Summary) {
	if !m.started.Swap(true) { // or it was printed before an upgrade
		m.options.Ready(s)
	}
}

func (m *machine) writeFiles() error {
	return plan.WriteFiles(state.Folder(m.folder.Path("run")), m.current().layers())
}

// latch is an event that happens once.
type latch struct {
	done <-chan struct{}
	open func() // may be called again
}

func newLatch() latch {
	done := make(chan struct{})
	return latch{done, sync.OnceFunc(func() { close(done) })}
}
