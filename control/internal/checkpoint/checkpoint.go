package checkpoint

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/alerting"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
)

// storeTime limits how long one step may use the store.
const storeTime = 5 * time.Second

// Saver saves and restores the state of one instance.
type Saver struct {
	Store   *store.Store
	Tracker *tracker.Tracker
	Alerts  *alerting.Manager
	Log     *slog.Logger

	restored atomic.Bool // the state from before a restart was loaded
}

// Restore gives the fleet the alerts and figures from before a restart, unless it has raised alerts since.
func (s *Saver) Restore(ctx context.Context) error {
	all, err := s.Alerts.Delivered(ctx)
	if err != nil || s.Tracker.File() == nil {
		s.Tracker.RecallServices(all)
		return err
	}
	memory, waiting, err := s.loadMemory(ctx, all)
	if err != nil {
		return err
	}
	restored, err := s.Store.Restored(ctx)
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
	s.Tracker.Resume(time.Now(), tracker.Checkpoint{Memory: memory, Alerts: slices.Concat(all, waiting), Restored: restored, Published: last.At, Publishers: last.Nodes})
	s.Alerts.Resend(waiting)
	s.restored.Store(true)
	return nil
}
