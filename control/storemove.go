package control

import (
	"context"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// settleMove finishes a move to PostgreSQL, or cancels one if the store is still the file.
func (s *Server) settleMove(ctx context.Context, at string) error {
	if err := s.store.Import(ctx, s.cfg.StoreImport); err != nil || store.IsPostgres(at) {
		return err
	}
	return store.CancelMove(at)
}
