package checkpoint

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// memoryNote names the note with the history of the relays and the alerts that are not delivered yet.
const memoryNote = "memory"

// memoryPeriod is the interval at which it is saved, and so how much a killed process can lose.
const memoryPeriod = time.Second / 2

type memory struct {
	Fleet   fleet.Memory `json:"fleet"`
	Waiting []fleet.Kept `json:"waiting,omitempty"` // not delivered yet
}

// SaveMemory saves it periodically until ctx ends. With several instances only the leader does.
func (s *Saver) SaveMemory(ctx context.Context) error {
	var kept string
	return timing.EveryAndLast(ctx, memoryPeriod, func(ctx context.Context) {
		if !s.restored.Load() || s.Store.Many() && !s.Alerts.Leads() {
			return
		}
		text, err := json.Marshal(s.memory())
		if err != nil || string(text) == kept {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		if err := s.Store.SetNote(ctx, time.Now(), memoryNote, string(text)); err != nil {
			s.Log.Debug("history of the relays not saved", "err", err)
			return
		}
		kept = string(text)
	})
}

func (s *Saver) memory() (m memory) {
	m.Fleet = s.Tracker.Memory()
	for _, a := range s.Alerts.Waiting() {
		m.Waiting = append(m.Waiting, a.Keep())
	}
	return m
}

// loadMemory reads what was saved before a restart. waiting are the pending alerts, without those delivered since.
func (s *Saver) loadMemory(ctx context.Context, delivered []fleet.Alert) (m fleet.Memory, waiting []fleet.Alert, err error) {
	text, err := s.Store.Note(ctx, memoryNote)
	if errors.Is(err, store.ErrNotFound) {
		return m, nil, nil
	}
	var last memory
	if err != nil || json.Unmarshal([]byte(text), &last) != nil { // written by a newer version
		return m, nil, err
	}
	for _, k := range last.Waiting {
		same := func(a fleet.Alert) bool {
			return a.Type == k.Type && a.Subject() == k.Subject() && a.Seq == k.Seq && a.At.Equal(k.At)
		}
		if !slices.ContainsFunc(delivered, same) {
			waiting = append(waiting, k.Back())
		}
	}
	return last.Fleet, waiting, nil
}
