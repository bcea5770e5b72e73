package alerting

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// storeTime limits how long one step may use the store.
const storeTime = 5 * time.Second

// Store is what alerting needs of a [store.Store].
type Store interface {
	Many() bool
	Term() uint64
	Yield()
	AddAlert(ctx context.Context, id string, at time.Time, body json.RawMessage) error
	Alerts(context.Context) ([]json.RawMessage, error)
	AlertsRevision(context.Context) (uint64, error)
	Note(ctx context.Context, name string) (string, error)
	SetNote(ctx context.Context, now time.Time, name, text string) error
	ChangeNote(ctx context.Context, now time.Time, name string, change func(string) (string, error)) (string, error)
}

// Manager logs, saves and sends the alerts of the fleet. It never delays a heartbeat.
type Manager struct {
	log     *slog.Logger
	store   Store
	tracker *tracker.Tracker
	webhook Webhook
	raised  *prometheus.CounterVec
	group   *alert.Group
	channel channel          // the group, except in tests
	settled chan fleet.Alert // delivered, or given up
	acks    acks

	channels   channelState
	conditions *condition.Set

	ready  atomic.Uint64 // the leader term for which delivered alerts have been read
	synced time.Time     // when they were last read; used only by Run
	known  delivered     // used only by Run
}

// Config is what a Manager works with.
type Config struct {
	Store   Store
	Tracker *tracker.Tracker
	Webhook Webhook
	Raised  *prometheus.CounterVec // counts alerts by type
	Log     *slog.Logger
	// Conditions gets the channels that cannot be used; nil = nobody is told.
	Conditions *condition.Set
}

// New returns a Manager without channels: see [Manager.UseChannels].
func New(cfg Config) *Manager {
	m := &Manager{log: cfg.Log, store: cfg.Store, tracker: cfg.Tracker, webhook: cfg.Webhook, raised: cfg.Raised, settled: make(chan fleet.Alert, maxPending)}
	m.group = alert.NewGroup(alert.Config{Log: cfg.Log, Leads: m.Leads, Yield: cfg.Store.Yield, Settled: m.settle})
	m.channel, m.conditions = m.group, cfg.Conditions
	return m
}

// maxPending bounds the alerts waiting to be saved. Any beyond it are sent again after a restart.
const maxPending = alert.MaxQueue

// channel delivers alerts to the operator. It never blocks.
type channel interface {
	Run(ctx context.Context) error
	SendAll([]fleet.Alert)
	MarkDelivered([]fleet.Alert) // delivered by another instance
	Waits() bool
	Configured() bool                          // false = it delivers nothing, and others may
	Remind(now time.Time, going []fleet.Alert) // of what goes on
	Waiting() []fleet.Alert                    // not delivered yet
	Reach(ctx context.Context) error
	Failing() (since time.Time, err error)
}

// Raise handles new alerts. all may be empty.
func (m *Manager) Raise(all []fleet.Alert) {
	for _, v := range all {
		m.raised.WithLabelValues(string(v.Type)).Inc()
		attrs := []any{"type", string(v.Type), "node", v.Node, "region", v.Region, "root", v.Scope, "reason", v.Reason}
		if v.Account != "" {
			attrs = append(attrs, "name", v.Account)
		}
		m.log.Warn("alert", attrs...)
	}
	m.channel.SendAll(all)
}

// Leads reports whether this instance sends alerts. Every instance keeps an alert until it knows that it was delivered;
// a new leader first reads what its predecessor delivered.
func (m *Manager) Leads() bool {
	term := m.store.Term()
	return term != 0 && term == m.ready.Load()
}

// Run delivers alerts and saves the delivered ones, until ctx ends.
func (m *Manager) Run(ctx context.Context) error {
	var sending, keeping sync.WaitGroup
	over := make(chan struct{})
	keeping.Go(func() { m.saveSettled(context.WithoutCancel(ctx), over) })
	defer func() { // also save the last deliveries, or another instance would repeat them
		sending.Wait()
		close(over)
		keeping.Wait()
	}()
	sending.Go(func() { _ = m.channel.Run(ctx) }) // returns only when ctx ends
	tick := time.NewTicker(followPeriod)
	defer tick.Stop()
	for {
		now := time.Now()
		if m.channel.Configured() {
			m.syncDelivered(ctx, now)
			m.remind(now)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// remind makes the leading instance remind the operator of what goes on.
func (m *Manager) remind(now time.Time) {
	var going []fleet.Alert
	if m.Leads() {
		going = m.unacknowledged()
	}
	m.channel.Remind(now, going)
}

// Waiting returns the alerts that are not delivered yet.
func (m *Manager) Waiting() []fleet.Alert { return m.channel.Waiting() }

// Resend queues alerts that an earlier process has raised and not delivered.
func (m *Manager) Resend(waiting []fleet.Alert) {
	if len(waiting) > 0 && m.channel.Configured() {
		m.channel.SendAll(waiting)
	}
}
