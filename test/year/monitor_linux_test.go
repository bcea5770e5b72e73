//go:build e2e

package year

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

const (
	// showWithin is how soon an outage has to show at the health address and as an alert.
	showWithin = 15 * time.Second
	// deliveryTime is what an alert may take beyond the time for which the API holds it back.
	deliveryTime = 15 * time.Second
	probePause   = time.Second / 2
	// reportTime is what a service gets to report after a restore, less the second to which the times of alerts are rounded down.
	reportTime = 9 * time.Second
)

// lingering are the conditions that tell of an event, and so stay for [condition.Linger] after it.
var lingering = []condition.Code{condition.PartHung, condition.DeletedEarly}

// outageCodes are the conditions that tell an operator of an outage, or of its cause.
var outageCodes = func() (codes []condition.Code) {
	for _, k := range condition.Kinds {
		if k.Outage {
			codes = append(codes, k.Code)
		}
	}
	return append(codes, condition.PartExiting, condition.DiskFull)
}()

// probe is a check that is repeated all year.
type probe struct {
	err   error     // the last result
	since time.Time // when the first try with that outcome began
	last  time.Time // when the last try began
}

// monitor keeps trying the server as new clients do, and holds what the server says about itself against that.
type monitor struct {
	*year
	alerts *alerts

	mu          sync.Mutex
	clients     map[string]*probe
	health, api probe
	apiStarted  time.Time
	restored    time.Time // when the last restore began
	raised      []fleet.Raised
	lastRaised  map[condition.Code]time.Time // when the API last listed each
	reported    map[string]bool              // the violations so far
}

func startMonitor(y *year, alerts *alerts) *monitor {
	m := &monitor{year: y, alerts: alerts, clients: make(map[string]*probe), lastRaised: make(map[condition.Code]time.Time), reported: make(map[string]bool)}
	scope, source := addAccount(y, "probes"), encodeVideo(y)
	steady, fresh := addStream(y, scope, controlapi.Fields{"namespace": "steady"}), addStream(y, scope, controlapi.Fields{"namespace": "fresh"})
	y.repeat(reconnectDelay, func(ctx context.Context) { _ = source.send(ctx, steady) }) // the viewers notice
	clients := map[string]func(context.Context) error{
		"a new viewer": func(ctx context.Context) error { return y.watch(ctx, steady, func(int64, int) bool { return false }) },
		"a new HLS viewer": func(ctx context.Context) error {
			_, err := y.get(ctx, steady.HLS)
			return err
		},
		"a new encoder": func(ctx context.Context) error { return y.goOnTheAir(ctx, source, fresh) },
	}
	for name := range clients {
		m.clients[name] = new(probe)
	}
	for name, try := range clients {
		m.keepTrying(name, m.clients[name], try)
	}
	m.keepTrying("the health address", &m.health, y.askHealth)
	m.keepTrying("the API", &m.api, m.readConditions)
	return m
}

// goOnTheAir connects an encoder until one of its frames has reached a viewer.
func (s *server) goOnTheAir(ctx context.Context, source *video, to stream) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var sending sync.WaitGroup
	defer sending.Wait()
	defer cancel(nil)
	before := source.sent.Load()
	sending.Go(func() { cancel(source.send(ctx, to)) })
	return s.watch(ctx, to, func(number int64, _ int) bool { return number <= before })
}

func (m *monitor) keepTrying(name string, p *probe, try func(context.Context) error) {
	m.repeat(probePause, func(ctx context.Context) {
		limited, cancel := context.WithTimeout(ctx, clientTimeout)
		defer cancel()
		began := time.Now()
		err := try(limited)
		if ctx.Err() != nil {
			return
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		if p.since.IsZero() || (err == nil) != (p.err == nil) {
			p.since = began
			m.note("%s: %.200v", name, outcome(err))
		}
		p.err, p.last = err, began
		m.judge()
	})
}

func outcome(err error) string {
	if err == nil {
		return "works"
	}
	return err.Error()
}

func (m *monitor) readConditions(ctx context.Context) error {
	api, err := m.server.api()
	if err != nil {
		return err
	}
	overview, _, err := api.Fleet(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	if started, err := os.Stat(m.path("run/control.pid")); err == nil {
		m.apiStarted = started.ModTime()
	}
	m.raised = overview.Conditions
	for _, c := range m.raised {
		m.lastRaised[c.Code] = time.Now()
	}
	return err
}

// judge checks the invariants. A state is known to have lasted from the start of its first try to the start of its last.
func (m *monitor) judge() {
	served := m.health.last.Sub(m.health.since)
	for name, client := range m.clients {
		if client.err == nil {
			served = min(served, client.last.Sub(client.since))
			continue
		}
		served = 0
		due := client.since.Add(showWithin)
		if client.last.Before(due) {
			continue
		}
		if m.health.err == nil && m.health.last.After(due) && m.health.last.Before(client.last) {
			m.violation("%s has failed for %v, and the health address answers 200", name, showWithin)
		}
		if m.api.err == nil && min(m.api.last.Sub(m.api.since), m.api.last.Sub(client.since)) >= showWithin && !m.alerted(client.since) {
			m.violation("%s has failed for %v while the API lived, and there is no alert", name, showWithin)
		}
	}
	if status, ok := errors.AsType[statusError](m.health.err); ok && status.code != http.StatusServiceUnavailable {
		m.violation("the health address answers %d", status.code)
	}
	if m.health.err != nil && served >= showWithin {
		m.violation("all clients have been served for %v, and the health address still fails", showWithin)
	}
	for _, d := range m.alerts.open() {
		if d.Type == fleet.ServiceDown && d.At.After(m.restored) && d.At.Before(m.restored.Add(reportTime)) {
			m.violation("%s is reported as down before it could report to the restored API", d.Node)
		}
		heldBack := []time.Time{m.lastRaised[d.Kind().Code], d.arrived.Add(fleet.Quiet), m.api.since, m.apiStarted.Add(fleet.StartGrace)}
		if m.api.err == nil && m.api.last.Sub(slices.MaxFunc(heldBack, time.Time.Compare)) > deliveryTime {
			m.violation("the alert %s about %q has not ended, although its condition has", d.Type, d.Node)
		}
	}
}

func (m *monitor) noteRestore() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.restored = time.Now()
}

// alerted reports whether the operator has an alert of an outage that began at a time. One that is left from an earlier outage
// counts only if its condition holds again.
func (m *monitor) alerted(since time.Time) bool {
	return slices.ContainsFunc(outageCodes, func(code condition.Code) bool { return m.lastRaised[code].After(since) && m.alerts.told(since, code) })
}

func (m *monitor) violation(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !m.reported[text] {
		m.reported[text] = true
		m.note("VIOLATION: %s", text)
		m.Fail()
	}
}

// servedSince returns an error unless each kind of client, and the health address, have worked in a try that began after a time.
func (m *monitor) servedSince(since time.Time) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	add := func(name string, p *probe) {
		if p.err != nil || p.last.Before(since) {
			err = errors.Join(err, fmt.Errorf("%s: %s", name, outcome(p.err)))
		}
	}
	for name, client := range m.clients {
		add(name, client)
	}
	add("the health address", &m.health)
	add("the API", &m.api)
	return err
}

// nothingRaised returns an error while the API lists a condition that should have ended with its cause.
func (m *monitor) nothingRaised() (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.raised {
		if !slices.Contains(lingering, c.Code) {
			err = errors.Join(err, fmt.Errorf("%s at %s: %s", c.Code, c.Node, c.Detail))
		}
	}
	return errors.Join(err, m.api.err)
}

// isRaised returns an error unless the API lists a condition.
func (m *monitor) isRaised(code condition.Code) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.ContainsFunc(m.raised, func(c fleet.Raised) bool { return c.Code == code }) {
		return testproc.ErrNotYet
	}
	return nil
}

// surely is the time within which an outage has to begin: the wait for it fails earlier.
const surely = 2 * testproc.Timeout

// awaitOutage waits until an outage has lasted long enough to be judged, or has shown in both ways already. It also
// returns if all clients are still served after a time.
func (m *monitor) awaitOutage(since time.Time, within time.Duration) {
	m.Helper()
	m.await("an outage shows", func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		shown := m.health.err != nil && (m.api.err != nil || m.alerted(since))
		served := true
		for _, client := range m.clients {
			served = served && client.err == nil
			if client.err != nil && (shown || client.last.Sub(client.since) > showWithin+clientTimeout) {
				return nil
			}
		}
		if served && time.Since(since) > within {
			return nil
		}
		return testproc.ErrNotYet
	})
}

// awaitAlert waits until the operator has been told of one of some conditions.
func (m *monitor) awaitAlert(since time.Time, codes ...condition.Code) {
	m.Helper()
	m.await(fmt.Sprint("an alert of ", codes), func() error {
		if !m.alerts.told(since, codes...) {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// awaitSilence waits until the operator has been told of the end of everything.
func (m *monitor) awaitSilence() {
	testproc.EventuallyWithin(m.T, condition.Linger+fleet.Quiet+deliveryTime, "all alerts have ended", func() error {
		if open := m.alerts.open(); len(open) > 0 {
			return fmt.Errorf("%s about %q is open", open[0].Type, open[0].Node)
		}
		return nil
	})
}
