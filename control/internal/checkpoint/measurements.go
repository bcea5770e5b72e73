package checkpoint

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// figuresNote names the note with the measurements of viewers.
const figuresNote = "figures"

// notesPeriod is the interval at which notes are saved.
const notesPeriod = time.Minute

// SaveMeasurements periodically saves the measurements of viewers and who publishes, until ctx ends.
func (s *Saver) SaveMeasurements(ctx context.Context) error {
	var kept string
	return timing.EveryAndLast(ctx, notesPeriod, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		s.savePublishers(ctx, time.Now())
		if err := s.loadFigures(ctx); err != nil { // other instances save there, too
			s.Log.Debug("measurements not saved", "err", err)
			return
		}
		now := time.Now()
		text, err := json.Marshal(s.Tracker.Figures(now))
		if err != nil || string(text) == kept || string(text) == "null" {
			return
		}
		if err := s.Store.SetNote(ctx, now, figuresNote, string(text)); err != nil {
			s.Log.Debug("measurements not saved", "err", err)
			return
		}
		kept = string(text)
	})
}

// loadFigures reads the measurements saved before a restart, or by another instance.
func (s *Saver) loadFigures(ctx context.Context) error {
	text, err := s.Store.Note(ctx, figuresNote)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	var all []selection.Figure
	if err := json.Unmarshal([]byte(text), &all); err != nil { // written by a newer version
		s.Log.Debug("saved measurements are not readable", "err", err)
		return nil
	}
	s.Tracker.RestoreFigures(time.Now(), all)
	return nil
}

// publishersNote names the note with the latest publishers.
const publishersNote = "publishers"

type publishers struct {
	At    time.Time           `json:"at"`
	Nodes map[string][]string `json:"nodes"` // accounts by node
}

// savePublishers saves who publishes, so that a later process notices publishers that left while none was running.
func (s *Saver) savePublishers(ctx context.Context, now time.Time) {
	text, err := json.Marshal(publishers{now, s.Tracker.Publishing()})
	if err == nil {
		err = s.Store.SetNote(ctx, now, publishersNote, string(text))
	}
	if err != nil {
		s.Log.Debug("publishers not saved", "err", err)
	}
}

// loadPublishers reads who published before a restart.
func (s *Saver) loadPublishers(ctx context.Context) (v publishers, err error) {
	text, err := s.Store.Note(ctx, publishersNote)
	if errors.Is(err, store.ErrNotFound) {
		return v, nil
	}
	if err == nil && json.Unmarshal([]byte(text), &v) != nil { // written by a newer version
		return publishers{}, nil
	}
	return v, err
}
