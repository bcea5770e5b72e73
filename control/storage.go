package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/storelock"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// storeTime limits how long a request or a background step may use the store.
const storeTime = 5 * time.Second

// StoreAt returns the location of the configured store, for [store.Open].
func StoreAt(cfg conf.Control) (string, error) {
	at, _, err := FindStore(cfg)
	return at, err
}

// FindStore is StoreAt with a warning for the operator, or "".
func FindStore(cfg conf.Control) (at, warning string, err error) {
	setting, at := "store", cfg.Store
	if cfg.StoreFile != "" {
		b, err := config.ReadFile(cfg.StoreFile)
		if err != nil {
			return "", "", fmt.Errorf("store_file: %w", err)
		}
		setting, at = "store_file", text.FirstLine(b)
	}
	if at, warning, err = conf.Store(at); err != nil {
		err = fmt.Errorf("%s: %w", setting, err)
	}
	return at, warning, err
}

// prepareStore migrates and reads the store. If PostgreSQL is down or the disk is full, that happens later in the
// background.
func (s *Server) prepareStore(ctx context.Context) error {
	err := s.docs.Load(ctx)
	if store.Unreachable(err) || store.Refuses(err) {
		s.log.Warn(store.Cause(err)+"; continuing without it", "err", err)
		s.restoreDue = true
		return nil
	}
	if err != nil {
		return err
	}
	return s.checkpoint.Restore(ctx)
}

// watchStore polls for changes made by other instances, and for whether the store works, until ctx ends.
func (s *Server) watchStore(ctx context.Context) error {
	for range timing.Ticks(ctx, agentdocs.PollPeriod) {
		if err := s.pollStore(ctx); ctx.Err() == nil {
			now := time.Now()
			s.docs.Polled(now, err)
			s.recordStore(now, err)
		}
	}
	return context.Cause(ctx)
}

func (s *Server) pollStore(ctx context.Context) error {
	if !s.docs.Ready() {
		if err := s.docs.Load(ctx); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if s.restoreDue {
		err := s.checkpoint.Restore(ctx)
		s.restoreDue = store.Unreachable(err) || store.Refuses(err)
		if err != nil {
			return err
		}
	}
	if err := s.docs.Refresh(ctx); err != nil {
		return err
	}
	if err := s.viewers.saveRenewals(ctx); err != nil {
		return err
	}
	return s.docs.CheckWrite(ctx, time.Now())
}

// recordStore passes the result of a poll of the store to the tracker.
func (s *Server) recordStore(now time.Time, err error) {
	s.raise(s.tracker.RecordStore(now, err, s.docs.Snapshot().Empty()))
}

// lockStore refuses to serve an SQLite file beside another API. A folder that takes no lock, as on a full disk, is no
// reason not to start.
func (s *Server) lockStore(ctx context.Context, at string) (err error) {
	if store.IsPostgres(at) {
		return nil
	}
	s.lock, err = storelock.Take(ctx, at)
	if err == nil || errors.Is(err, storelock.ErrInUse) || ctx.Err() != nil {
		return err
	}
	s.log.Warn("the store is not locked: a second API on it would not be noticed", "err", err)
	return nil
}
