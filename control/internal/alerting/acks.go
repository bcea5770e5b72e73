package alerting

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// acksNote names the note with the acknowledged alerts: the time of the acknowledgement, by subject.
const acksNote = "acknowledged"

// ackPeriod is the interval at which acknowledgements given at other instances are read.
const ackPeriod = 5 * time.Second

// acks are the acknowledgements as last read; nil = none.
type acks struct {
	atomic.Pointer[map[string]time.Time]
}

// of returns when the alert was acknowledged; nil = it was not. An acknowledgement does not hold for what begins later.
func (a *acks) of(v fleet.Alert) *time.Time {
	if all := a.Load(); all != nil {
		if at, ok := (*all)[v.Subject()]; ok && !at.Before(v.At) {
			return &at
		}
	}
	return nil
}

// FollowAcks reads them until ctx ends.
func (m *Manager) FollowAcks(ctx context.Context) error {
	return timing.EveryAndLast(ctx, ackPeriod, func(ctx context.Context) {
		if len(m.tracker.Ongoing()) == 0 {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		if text, err := m.store.Note(ctx, acksNote); err == nil {
			m.acks.read(text)
		}
	})
}

func (a *acks) read(text string) {
	var all map[string]time.Time
	if json.Unmarshal([]byte(text), &all) == nil { // otherwise a newer version wrote it
		a.Store(&all)
	}
}

// unacknowledged returns the active alerts that nobody has acknowledged.
func (m *Manager) unacknowledged() []fleet.Alert {
	return slices.DeleteFunc(m.tracker.Ongoing(), func(a fleet.Alert) bool { return m.acks.of(a) != nil })
}

// Active returns what goes on, for the operators' document.
func (m *Manager) Active() (all []fleet.Trouble) {
	for _, a := range m.tracker.Ongoing() {
		all = append(all, fleet.Trouble{Alert: a, Acknowledged: m.acks.of(a)})
	}
	return all
}

// ErrNotActive means that there is nothing to acknowledge.
var ErrNotActive = errors.New("no alert of that name is active")

// Acknowledge records that an operator knows about the active alerts of a relay or region, the store or the fleet.
func (m *Manager) Acknowledge(ctx context.Context, at time.Time, name string) error {
	going := m.tracker.Ongoing()
	known := slices.DeleteFunc(slices.Clone(going), func(a fleet.Alert) bool { return a.Name() != name })
	if len(known) == 0 {
		return ErrNotActive
	}
	text, err := m.store.ChangeNote(ctx, at, acksNote, func(text string) (string, error) {
		all := make(map[string]time.Time)
		if text != "" && json.Unmarshal([]byte(text), &all) != nil {
			return "", errors.New("a newer version has written the acknowledgements")
		}
		maps.DeleteFunc(all, func(subject string, _ time.Time) bool { // what is over
			return !slices.ContainsFunc(going, func(a fleet.Alert) bool { return a.Subject() == subject })
		})
		for _, a := range known {
			all[a.Subject()] = at
			m.log.Info("alert acknowledged", "type", string(a.Type), "node", a.Node, "region", a.Region)
		}
		b, err := json.Marshal(all)
		return string(b), err
	})
	if err == nil {
		m.acks.read(text)
	}
	return err
}
