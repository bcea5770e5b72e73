package alert

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/gate"
)

// Member is a channel of a group, and the alerts that it gets.
type Member struct {
	Name   string
	Config                        // the group sets its functions and Log
	Takes  func(fleet.Alert) bool // nil = all
	Remind time.Duration          // interval of reminders; 0 = none
}

// member is a running channel.
type member struct {
	Member
	*Channel
	stop     context.CancelFunc // nil = not running
	reminded map[string]int     // reminders sent, by subject of what goes on
}

func (m *member) takes(a fleet.Alert) bool { return m.Takes == nil || m.Takes(a) }

// Group delivers each alert to the channels that take it. Create it with [NewGroup]; [Group.Use] sets its channels,
// and may replace them later.
type Group struct {
	cfg   Config        // functions and Log for all channels
	ready chan struct{} // closed when there is a channel

	mu      sync.Mutex // guards the following fields; held while an alert is given to all channels
	members []*member
	changed gate.Gate // opened when members changes
	retired Counts    // of earlier channels
	refused error     // why newer settings are not in use; nil = they are
}

// NewGroup returns a group without channels. cfg has the functions that all of them use.
func NewGroup(cfg Config) *Group {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Settled == nil {
		cfg.Settled = func(fleet.Alert) {}
	}
	return &Group{cfg: cfg, ready: make(chan struct{})}
}

// Use replaces the channels. Those that stay the same keep their pending alerts; those of others are given up. After an
// error the earlier channels stay.
func (g *Group) Use(all []Member) error {
	orphans, err := g.use(all)
	for _, a := range orphans {
		g.settle(nil, a)
	}
	return err
}

// use also returns the pending alerts of channels that are gone.
func (g *Group) use(all []Member) (orphans []fleet.Alert, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var next []*member
	for _, m := range all {
		if i := slices.IndexFunc(g.members, func(old *member) bool { return old.Name == m.Name && old.same(m.Config) }); i >= 0 {
			g.members[i].Takes, g.members[i].Remind = m.Takes, m.Remind
			next = append(next, g.members[i])
			continue
		}
		made := &member{Member: m, reminded: make(map[string]int)}
		m.Log, m.Leads, m.Settled = g.cfg.Log, g.cfg.Leads, func(a fleet.Alert) { g.settle(made, a) }
		if g.cfg.Yield != nil {
			m.Yield = func() { g.yield(made) }
		}
		if made.Channel, err = New(m.Config); err != nil {
			g.refused = fmt.Errorf("%s: %w", m.Name, err)
			return nil, g.refused
		}
		next = append(next, made)
	}
	for _, old := range g.members {
		if slices.Contains(next, old) {
			continue
		}
		if old.stop != nil {
			old.stop()
		}
		orphans = append(orphans, old.Waiting()...)
		c := old.Counts()
		g.retired.Sent, g.retired.Retried, g.retired.Dropped = g.retired.Sent+c.Sent, g.retired.Retried+c.Retried, g.retired.Dropped+c.Dropped
	}
	g.members, g.refused = next, nil
	g.changed.Open()
	if len(next) > 0 {
		select {
		case <-g.ready:
		default:
			close(g.ready)
		}
	}
	return orphans, nil
}

// Refuse records why newer settings cannot be used; [Group.Use] clears it.
func (g *Group) Refuse(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refused = err
}

// Ready is closed once there is a channel.
func (g *Group) Ready() <-chan struct{} { return g.ready }

func (g *Group) list() []*member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.members)
}

// Configured reports whether there is a channel.
func (g *Group) Configured() bool { return len(g.list()) > 0 }

// Run delivers alerts until ctx ends, and returns its cause.
func (g *Group) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for ctx.Err() == nil {
		g.mu.Lock()
		for _, m := range g.members {
			if m.stop == nil {
				var own context.Context
				own, m.stop = context.WithCancel(ctx)
				running.Go(func() { _ = m.Run(own) }) // returns only when own ends
			}
		}
		changed := g.changed.Next()
		g.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// SendAll queues alerts that belong together. Those that no channel takes are settled at once. It never blocks.
func (g *Group) SendAll(all []fleet.Alert) {
	type loss struct {
		m       *member
		dropped []fleet.Alert
	}
	var losses []loss
	g.mu.Lock()
	untaken := slices.Clone(all)
	for _, m := range g.members {
		var own []fleet.Alert
		for _, a := range all {
			if m.takes(a) {
				own = append(own, a)
			}
		}
		untaken = slices.DeleteFunc(untaken, m.takes)
		if dropped := m.queue(own); len(dropped) > 0 {
			losses = append(losses, loss{m, dropped})
		}
	}
	g.mu.Unlock()
	for _, l := range losses {
		l.m.drop(l.dropped, errTooMany)
	}
	for _, a := range untaken {
		g.cfg.Settled(a)
	}
}

// settle handles an alert that one channel has delivered or given up. It is settled once no other one has it.
func (g *Group) settle(by *member, a fleet.Alert) {
	if a.Reminder > 0 {
		return
	}
	for _, m := range g.list() {
		if m != by && m.holds(a) {
			return
		}
	}
	g.cfg.Settled(a)
}

// yield lets another instance lead, unless a channel is reached from here: then one webhook is down, not the network.
func (g *Group) yield(failing *member) {
	since, _ := failing.Failing()
	for _, m := range g.list() {
		if m != failing && m.reachedSince(since) {
			return
		}
	}
	g.cfg.Yield()
}

// MarkDelivered removes alerts that another instance has delivered.
func (g *Group) MarkDelivered(all []fleet.Alert) {
	for _, m := range g.list() {
		m.MarkDelivered(all)
	}
}

// Waits reports whether there are undelivered alerts.
func (g *Group) Waits() bool {
	return slices.ContainsFunc(g.list(), func(m *member) bool { return m.Waits() })
}

// Waiting returns the undelivered alerts, each once.
func (g *Group) Waiting() (all []fleet.Alert) {
	for _, m := range g.list() {
		for _, a := range m.Waiting() {
			if a.Reminder == 0 && !slices.ContainsFunc(all, a.Is) {
				all = append(all, a)
			}
		}
	}
	return all
}

// Reach checks that the server of any channel is reachable.
func (g *Group) Reach(ctx context.Context) error {
	all := g.list()
	results := make(chan error, len(all))
	for _, m := range all {
		go func() { results <- m.Reach(ctx) }() // ends with ctx
	}
	err := errors.New("there is no channel")
	for range all {
		if err = <-results; err == nil {
			return nil
		}
	}
	return err
}

// Failing returns why alerts do not get through to a channel, and since when; nil = they do.
func (g *Group) Failing() (since time.Time, err error) {
	g.mu.Lock()
	err = g.refused
	g.mu.Unlock()
	all := g.list()
	for _, m := range all {
		at, why := m.Failing()
		if why != nil && (since.IsZero() || at.Before(since)) {
			since, err = at, why
			if len(all) > 1 {
				err = fmt.Errorf("channel %s: %w", m.Name, why)
			}
		}
	}
	return since, err
}

// Counts returns the totals of all channels.
func (g *Group) Counts() Counts {
	g.mu.Lock()
	defer g.mu.Unlock()
	sum := g.retired
	for _, m := range g.members {
		c := m.Counts()
		sum.Sent, sum.Retried, sum.Dropped = sum.Sent+c.Sent, sum.Retried+c.Retried, sum.Dropped+c.Dropped
	}
	return sum
}

// Result is the outcome of a test for one channel.
type Result struct {
	Name string
	Err  error // nil = it took the alert
}

// Test sends a test alert to every channel, whatever it takes otherwise, and returns what became of it.
func (g *Group) Test(ctx context.Context, now time.Time) []Result {
	all := g.list()
	results := make([]Result, len(all))
	var sending sync.WaitGroup
	a := fleet.Alert{Type: fleet.AlertsTest, At: now.UTC().Truncate(time.Second), Reason: "an operator asked for this message"}
	for i, m := range all {
		sending.Go(func() {
			err := m.post(ctx, message{Alert: a, id: fmt.Sprintf("msg_test_%d", now.UnixNano())})
			if err != nil && ctx.Err() != nil {
				err = errors.New("the webhook did not answer in time")
			}
			results[i] = Result{m.Name, err}
		})
	}
	sending.Wait()
	return results
}

// Remind queues reminders that are due of alerts whose state goes on. Call it on the leading instance only, with all of
// them. What goes on at the first call is counted from then, because earlier reminders may have been sent elsewhere.
func (g *Group) Remind(now time.Time, ongoing []fleet.Alert) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, m := range g.members {
		sent := make(map[string]int)
		for _, a := range ongoing {
			if m.Remind <= 0 || !m.takes(a) {
				continue
			}
			due := int(now.Sub(a.At) / m.Remind)
			last, known := m.reminded[a.ID()]
			if known && due > last && !m.holds(a) {
				a.Reminder = due
				m.queue([]fleet.Alert{a}) // if there is no room, there is more important news
				a.Reminder = 0
			}
			sent[a.ID()] = max(due, last)
		}
		m.reminded = sent
	}
}
