package control

import (
	"context"
	"log/slog"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/token"
)

// This file has what the API does so that a restored store opens nothing; see the store's reapply.go.

// takeInventory takes the report of an archive, and returns its orders.
func takeInventory(ctx context.Context, in *store.Store, log *slog.Logger, archive string, r apitypes.ArchiveReport) (apitypes.ArchiveOrders, error) {
	orders, err := in.Inventory().Report(ctx, now(), archive, r)
	if err != nil || orders.Seq == 0 || r.Withdrawals == nil {
		return orders, err
	}
	news, reapplied, err := in.ExchangeWithdrawals(ctx, now(), *r.Withdrawals, agentdocs.NewSigningKey)
	for _, w := range reapplied {
		log.Warn("withdrawal applied again, which the store had lost", "kind", w.Kind, "scope", w.Scope, "target", token.Join(w.Stream, w.ID))
	}
	orders.Withdrawals = &news
	return orders, err
}

// noteUnconfirmed raises a condition while streams wait for confirmation.
func (w *conditionWatcher) noteUnconfirmed() {
	var paths []string
	for _, r := range w.services.docs.Snapshot().Routes() {
		if r.Unconfirmed {
			paths = append(paths, token.Join(r.Scope, r.Namespace))
		}
	}
	if len(paths) > 0 {
		w.streams.Raise(condition.StreamsUnconfirmed, "", firstOf(paths))
	} else {
		w.streams.Clear(condition.StreamsUnconfirmed, "")
	}
}
