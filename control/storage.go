package control

import (
	"context"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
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
	err := s.storeCache.load(ctx)
	if store.Unreachable(err) || store.Refuses(err) {
		s.log.Warn(store.Cause(err)+"; continuing without it", "err", err)
		s.storeCache.onConnect = s.checkpoint.Restore
		return nil
	}
	if err != nil {
		return err
	}
	return s.checkpoint.Restore(ctx)
}
