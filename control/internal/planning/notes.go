package planning

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// The plan can take megabytes, so it has a note of its own that is read only when the summary names another version.
const (
	planNote    = "trees"
	summaryNote = "trees summary"
	noteFormat  = 1
	// statusPeriod is how often figures are saved while the plan stays.
	statusPeriod = 10 * time.Second
)

type summary struct {
	Version string         `json:"version"` // random; "" = there is no plan
	Status  apitypes.Trees `json:"status"`
}

type savedPlan struct {
	Format  int            `json:"format"`
	Version string         `json:"version"`
	Plan    *treeplan.Plan `json:"plan"`
}

// Load puts the saved plan in force. Call it before the first request is answered, and not beside Run.
func (s *Service) Load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	sum, err := readNote[summary](ctx, s.cfg, summaryNote)
	if err != nil {
		return err
	}
	first := s.handout.Load() == nil
	if first || !s.cfg.Watch.Held() {
		s.status.Store(&sum.Status)
	}
	if !first && sum.Version == s.version {
		return nil
	}
	saved, err := readNote[savedPlan](ctx, s.cfg, planNote)
	if err != nil {
		return err
	}
	if err := saved.check(); err != nil {
		s.cfg.Log.Warn("the saved plan of trees cannot be used; planning anew", "err", err)
		saved = savedPlan{Version: sum.Version}
	}
	s.adopt(saved)
	return nil
}

func (p savedPlan) check() error {
	switch {
	case p.Plan == nil:
		return nil
	case p.Format != noteFormat:
		return fmt.Errorf("it has format %d, and this release reads %d", p.Format, noteFormat)
	}
	return p.Plan.Check()
}

// readNote decodes a note. One that is missing or unreadable gives the zero value, since plans can be made again.
func readNote[T any](ctx context.Context, cfg Config, name string) (T, error) {
	var note, zero T
	text, err := cfg.Store.Note(ctx, name)
	if errors.Is(err, store.ErrNotFound) {
		return zero, nil
	}
	if err != nil {
		return zero, err
	}
	if err := json.Unmarshal([]byte(text), &note); err != nil { // which may have filled the other fields
		cfg.Warn(time.Now(), "note "+name, "", "the saved plan of trees cannot be used; planning anew", "err", err)
		return zero, nil
	}
	return note, nil
}

// save stores a plan, nil = none, and then puts it in force.
func (s *Service) save(ctx context.Context, now time.Time, plan *treeplan.Plan, status apitypes.Trees) error {
	if plan == s.handout.Load().plan && plan != nil {
		s.status.Store(&status)
		if now.Sub(s.statusSaved) < statusPeriod {
			return nil
		}
		return s.write(ctx, now, map[string]any{summaryNote: summary{s.version, status}})
	}
	saved := savedPlan{Format: noteFormat, Plan: plan}
	if plan != nil {
		saved.Version = rand.Text()
	}
	if err := s.write(ctx, now, map[string]any{planNote: saved, summaryNote: summary{saved.Version, status}}); err != nil {
		return err
	}
	s.adopt(saved)
	s.status.Store(&status)
	return nil
}

func (s *Service) write(ctx context.Context, now time.Time, values map[string]any) error {
	notes := make(map[string]string, len(values))
	for name, v := range values {
		text, err := json.Marshal(v)
		if err != nil {
			return err
		}
		notes[name] = string(text)
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	s.statusSaved = now
	err := s.cfg.Watch.SetNotes(ctx, now, notes)
	s.unsaved.Store(err != nil)
	return err
}

// adopt gives relays the links of a plan first, so that none is told of a parent that it cannot reach.
func (s *Service) adopt(saved savedPlan) {
	s.version = saved.Version
	s.cfg.Tracker.SetPlan(saved.Plan)
	s.handout.Store(newHandout(saved.Plan))
}
