package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/storemove"
)

// ImportStore moves the file that the setting store_import names, if it exists, into the store.
func ImportStore(ctx context.Context, cfg conf.Control, to *store.Store) error {
	switch {
	case cfg.StoreImport == "":
		return nil
	case !to.Many():
		return errors.New("store_import: needs a PostgreSQL store")
	}
	if err := storemove.Import(ctx, cfg.StoreImport, to); err != nil {
		return fmt.Errorf("move %s to PostgreSQL: %w", cfg.StoreImport, err)
	}
	return nil
}

// settleMove finishes a move to PostgreSQL, or cancels one if the store is still the file.
func (s *Server) settleMove(ctx context.Context, at string) error {
	if err := ImportStore(ctx, s.cfg, s.store); err != nil || s.store.Many() {
		return err
	}
	return storemove.Cancel(at)
}
