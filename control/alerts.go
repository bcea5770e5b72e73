package control

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/store"
)

// maxPending bounds the alerts waiting to be saved. Any beyond it are sent again after a restart.
const maxPending = alert.MaxQueue

// An instance that is not the leader checks every followPeriod which of its pending alerts were delivered, and every
// idlePeriod if it has none pending.
const (
	followPeriod = time.Second
	idlePeriod   = 10 * time.Second
)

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

// alerts logs, saves and sends the alerts of the fleet. It never delays a heartbeat.
type alerts struct {
	log  *slog.Logger
	term func() uint64 // see store.Store
	// delivered returns the alerts that the operator has received, according to the store. It takes what it last returned.
	delivered     func(context.Context, time.Time, delivered) (delivered, error)
	markDelivered func([]fleet.Alert)                      // tells the fleet about them
	keep          func(context.Context, fleet.Alert) error // saves one in the store
	others        func(context.Context) (bool, error)      // reports whether another instance sends alerts, where this one has no channel
	count         func(fleet.Alert)
	channel       channel
	ongoing       func() []fleet.Alert // what goes on, and nobody has acknowledged
	settled       chan fleet.Alert     // delivered, or given up

	ready  atomic.Uint64 // the leader term for which delivered alerts have been read
	synced time.Time     // when they were last read; used only by run
	known  delivered     // used only by run
}

// settle records that an alert was delivered or cannot be. Saved alerts are not raised again after a restart, so alerts
// that are still pending are not saved.
func (a *alerts) settle(v fleet.Alert) {
	select {
	case a.settled <- v:
	default: // it is sent again after a restart, which is better than never
	}
}

// webhook describes the state of the operator's webhook.
func (a *alerts) webhook() *fleet.Webhook {
	is := &fleet.Webhook{Set: a.channel.Configured()}
	if since, err := a.channel.Failing(); err != nil {
		is.Reason = err.Error()
		if !since.IsZero() {
			is.Since = new(since.UTC().Truncate(time.Second))
		}
	}
	return is
}

// take handles new alerts. all may be empty.
func (a *alerts) take(all []fleet.Alert) {
	for _, v := range all {
		a.count(v)
		a.log.Warn("alert", "type", string(v.Type), "node", v.Node, "region", v.Region, "root", v.Scope, "reason", v.Reason)
	}
	a.channel.SendAll(all)
}

// leads reports whether this instance sends alerts. Every instance keeps an alert until it knows that it was delivered;
// a new leader first reads what its predecessor delivered.
func (a *alerts) leads() bool {
	term := a.term()
	return term != 0 && term == a.ready.Load()
}

func (a *alerts) run(ctx context.Context) error {
	var sending, keeping sync.WaitGroup
	over := make(chan struct{})
	keeping.Go(func() { a.saveSettled(context.WithoutCancel(ctx), over) })
	defer func() { // also save the last deliveries, or another instance would repeat them
		sending.Wait()
		close(over)
		keeping.Wait()
	}()
	sending.Go(func() { _ = a.channel.Run(ctx) }) // returns only when ctx ends
	tick := time.NewTicker(followPeriod)
	defer tick.Stop()
	for {
		now := time.Now()
		if a.channel.Configured() {
			a.syncDelivered(ctx, now)
			a.remind(now)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// remind makes the leading instance remind the operator of what goes on.
func (a *alerts) remind(now time.Time) {
	var going []fleet.Alert
	if a.leads() {
		going = a.ongoing()
	}
	a.channel.Remind(now, going)
}

// delivered are the alerts in the store, as of a revision.
type delivered struct {
	rev  uint64
	at   time.Time
	list []fleet.Alert
}

// readDelivered reads the alerts in the store only if there are new ones, because an instance with pending alerts asks
// every second, and there may be thousands. Instances of earlier releases do not say that there are: what they add is
// read within idlePeriod.
func (s *Server) readDelivered(ctx context.Context, now time.Time, last delivered) (delivered, error) {
	rev, err := s.store.AlertsRevision(ctx)
	if err != nil || rev == last.rev && now.Sub(last.at) < idlePeriod {
		return last, err
	}
	all, err := s.deliveredAlerts(ctx)
	if err != nil {
		return last, err
	}
	return delivered{rev, now, all}, nil
}

// syncDelivered reads which alerts other instances have delivered.
func (a *alerts) syncDelivered(ctx context.Context, now time.Time) {
	term := a.term()
	if term != 0 && term == a.ready.Load() || term == 0 && !a.channel.Waits() && now.Sub(a.synced) < idlePeriod {
		return
	}
	a.synced = now
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if known, err := a.delivered(ctx, now, a.known); err == nil {
		a.known = known
		a.channel.MarkDelivered(known.list)
		a.markDelivered(known.list)
	} else {
		a.log.Debug("delivered alerts could not be read", "err", err)
	}
	a.ready.Store(term)
}

// saveSettled runs apart from run, so that a store that hangs delays no alert. After over is closed the store has
// storeTime to take the rest.
func (a *alerts) saveSettled(ctx context.Context, over <-chan struct{}) {
	for {
		select {
		case v := <-a.settled:
			a.save(ctx, over, v)
		case <-over:
			ctx, cancel := context.WithTimeout(ctx, storeTime)
			defer cancel()
			for len(a.settled) > 0 {
				a.save(ctx, over, <-a.settled)
			}
			return
		}
	}
}

// othersDeliver reports whether an alert that this instance only logs must not count as delivered.
func (a *alerts) othersDeliver(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	others, err := a.others(ctx)
	return others || err != nil
}

// save retries until the store is available.
func (a *alerts) save(ctx context.Context, over <-chan struct{}, v fleet.Alert) {
	if !a.channel.Configured() && a.othersDeliver(ctx) {
		a.log.Debug("alert not saved: another instance sends it", "type", string(v.Type), "node", v.Node, "region", v.Region, "root", v.Scope)
		return
	}
	err := a.trySave(ctx, v)
	for again := true; again && (store.Unreachable(err) || store.Refuses(err)); {
		select {
		case <-time.After(followPeriod):
			err = a.trySave(ctx, v)
		case <-over:
			again = false
		}
	}
	if err != nil {
		a.log.Warn("alert not saved", "type", string(v.Type), "node", v.Node, "region", v.Region, "root", v.Scope, "err", err)
	}
}

func (a *alerts) trySave(ctx context.Context, v fleet.Alert) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	return a.keep(ctx, v)
}

// saveAlert writes an alert to the store.
func (s *Server) saveAlert(ctx context.Context, v fleet.Alert) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.store.AddAlert(ctx, v.ID(), v.At, body)
}

// deliveredAlerts returns the alerts in the store.
func (s *Server) deliveredAlerts(ctx context.Context) ([]fleet.Alert, error) {
	bodies, err := s.store.Alerts(ctx)
	if err != nil {
		return nil, err
	}
	all := make([]fleet.Alert, len(bodies))
	for i, body := range bodies {
		if err := json.Unmarshal(body, &all[i]); err != nil {
			return nil, fmt.Errorf("read alerts: %w", err)
		}
	}
	return all, nil
}

// restoreState gives the fleet the alerts and figures from before a restart, unless it has raised alerts since.
func (s *Server) restoreState(ctx context.Context) error {
	all, err := s.deliveredAlerts(ctx)
	if err != nil || s.tracker.File() == nil {
		return err
	}
	memory, waiting, err := s.loadMemory(ctx, all)
	if err != nil {
		return err
	}
	restored, err := s.store.Restored(ctx)
	if err != nil {
		return err
	}
	if err := s.loadFigures(ctx); err != nil {
		return err
	}
	last, err := s.loadPublishers(ctx)
	if err != nil {
		return err
	}
	s.tracker.Resume(time.Now(), tracker.Checkpoint{Memory: memory, Alerts: slices.Concat(all, waiting), Restored: restored, Published: last.At, Publishers: last.Nodes})
	if len(waiting) > 0 && s.alerts.channel.Configured() {
		s.alerts.channel.SendAll(waiting)
	}
	s.restored.Store(true)
	return nil
}
