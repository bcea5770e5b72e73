package control

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/control/store"
)

// figuresNote names the note with the measurements of viewers.
const figuresNote = "figures"

// notesPeriod is the interval at which notes are saved.
const notesPeriod = time.Minute

// saveNotes periodically saves the measurements of viewers and who publishes, until ctx ends.
func (s *Server) saveNotes(ctx context.Context) error {
	var kept string
	return every(ctx, notesPeriod, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		s.savePublishers(ctx, time.Now())
		if err := s.loadFigures(ctx); err != nil { // other instances save there, too
			s.log.Debug("measurements not saved", "err", err)
			return
		}
		now := time.Now()
		text, err := json.Marshal(s.tracker.Figures(now))
		if err != nil || string(text) == kept || string(text) == "null" {
			return
		}
		if err := s.store.SetNote(ctx, now, figuresNote, string(text)); err != nil {
			s.log.Debug("measurements not saved", "err", err)
			return
		}
		kept = string(text)
	})
}

// loadFigures reads the measurements saved before a restart, or by another instance.
func (s *Server) loadFigures(ctx context.Context) error {
	text, err := s.store.Note(ctx, figuresNote)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	var all []selection.Figure
	if err := json.Unmarshal([]byte(text), &all); err != nil { // written by a newer version
		s.log.Debug("saved measurements are not readable", "err", err)
		return nil
	}
	s.tracker.RestoreFigures(time.Now(), all)
	return nil
}

// publishersNote names the note with the latest publishers.
const publishersNote = "publishers"

type publishers struct {
	At    time.Time           `json:"at"`
	Nodes map[string][]string `json:"nodes"` // accounts by node
}

// savePublishers saves who publishes, so that a later process notices publishers that left while none was running.
func (s *Server) savePublishers(ctx context.Context, now time.Time) {
	text, err := json.Marshal(publishers{now, s.tracker.Publishing()})
	if err == nil {
		err = s.store.SetNote(ctx, now, publishersNote, string(text))
	}
	if err != nil {
		s.log.Debug("publishers not saved", "err", err)
	}
}

// loadPublishers reads who published before a restart.
func (s *Server) loadPublishers(ctx context.Context) (v publishers, err error) {
	text, err := s.store.Note(ctx, publishersNote)
	if errors.Is(err, store.ErrNotFound) {
		return v, nil
	}
	if err == nil && json.Unmarshal([]byte(text), &v) != nil { // written by a newer version
		return publishers{}, nil
	}
	return v, err
}

// senderNote names the note with the last time that an instance with a webhook was running.
const senderNote = "sender"

// The time is saved every senderPeriod. If it is older than senderGone, no other instance is expected to send alerts.
const (
	senderPeriod = time.Minute
	senderGone   = 24 * time.Hour
)

// noteSender tells instances without a webhook that this one has one, until ctx ends.
func (s *Server) noteSender(ctx context.Context) error {
	tick := time.NewTicker(followPeriod)
	defer tick.Stop()
	var noted time.Time
	for {
		if now := time.Now(); noted.IsZero() || now.Sub(noted) >= senderPeriod {
			if err := s.setNote(ctx, now, senderNote, now.UTC().Format(time.RFC3339)); err == nil {
				noted = now
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (s *Server) setNote(ctx context.Context, now time.Time, name, text string) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	return s.store.SetNote(ctx, now, name, text)
}

// othersSend reports whether another instance has a webhook.
func (s *Server) othersSend(ctx context.Context) (bool, error) {
	if !s.store.Many() {
		return false, nil
	}
	text, err := s.store.Note(ctx, senderNote)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	at, _ := time.Parse(time.RFC3339, text)
	return time.Since(at) < senderGone, err
}
