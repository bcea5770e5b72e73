package alerting

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// An instance that is not the leader checks every followPeriod which of its pending alerts were delivered, and every
// idlePeriod if it has none pending.
const (
	followPeriod = time.Second
	idlePeriod   = 10 * time.Second
)

// delivered are the alerts in the store, as of a revision.
type delivered struct {
	rev  uint64
	at   time.Time
	list []fleet.Alert
}

// readDelivered reads the alerts in the store only if there are new ones, because an instance with pending alerts asks
// every second, and there may be thousands. Instances of earlier releases do not say that there are: what they add is
// read within idlePeriod.
func (m *Manager) readDelivered(ctx context.Context, now time.Time, last delivered) (delivered, error) {
	rev, err := m.store.AlertsRevision(ctx)
	if err != nil || rev == last.rev && now.Sub(last.at) < idlePeriod {
		return last, err
	}
	all, err := m.Delivered(ctx)
	if err != nil {
		return last, err
	}
	return delivered{rev, now, all}, nil
}

// syncDelivered reads which alerts other instances have delivered.
func (m *Manager) syncDelivered(ctx context.Context, now time.Time) {
	term := m.store.Term()
	if term != 0 && term == m.ready.Load() || term == 0 && !m.channel.Waits() && now.Sub(m.synced) < idlePeriod {
		return
	}
	m.synced = now
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if known, err := m.readDelivered(ctx, now, m.known); err == nil {
		m.known = known
		m.channel.MarkDelivered(known.list)
		m.tracker.MarkDelivered(known.list)
	} else {
		m.log.Debug("delivered alerts could not be read", "err", err)
	}
	m.ready.Store(term)
}

// settle records that an alert was delivered or cannot be. Saved alerts are not raised again after a restart, so alerts
// that are still pending are not saved.
func (m *Manager) settle(v fleet.Alert) {
	select {
	case m.settled <- v:
	default: // it is sent again after a restart, which is better than never
	}
}

// saveSettled runs apart from run, so that a store that hangs delays no alert. After over is closed the store has
// storeTime to take the rest.
func (m *Manager) saveSettled(ctx context.Context, over <-chan struct{}) {
	for {
		select {
		case v := <-m.settled:
			m.save(ctx, over, v)
		case <-over:
			ctx, cancel := context.WithTimeout(ctx, storeTime)
			defer cancel()
			for len(m.settled) > 0 {
				m.save(ctx, over, <-m.settled)
			}
			return
		}
	}
}

// othersDeliver reports whether an alert that this instance only logs must not count as delivered.
func (m *Manager) othersDeliver(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	others, err := m.othersSend(ctx)
	return others || err != nil
}

// save retries until the store is available.
func (m *Manager) save(ctx context.Context, over <-chan struct{}, v fleet.Alert) {
	if !m.channel.Configured() && m.othersDeliver(ctx) {
		m.log.Debug("alert not saved: another instance sends it", "type", string(v.Type), "node", v.Node, "region", v.Region, "root", v.Scope)
		return
	}
	err := m.saveAlert(ctx, v)
	for again := true; again && (store.Unreachable(err) || store.Refuses(err)); {
		select {
		case <-time.After(followPeriod):
			err = m.saveAlert(ctx, v)
		case <-over:
			again = false
		}
	}
	if err != nil {
		m.log.Warn("alert not saved", "type", string(v.Type), "node", v.Node, "region", v.Region, "root", v.Scope, "err", err)
	}
}

// saveAlert writes an alert to the store.
func (m *Manager) saveAlert(ctx context.Context, v fleet.Alert) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return m.store.AddAlert(ctx, v.ID(), v.At, body)
}

// Delivered returns the alerts in the store.
func (m *Manager) Delivered(ctx context.Context) ([]fleet.Alert, error) {
	bodies, err := m.store.Alerts(ctx)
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
