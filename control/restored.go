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

// This file has what the API does so that a restored store opens nothing; see the store's unconfirmed.go.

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

// ConfirmationBody is the answer to an operator who confirms a restore.
type ConfirmationBody struct {
	Streams []string `json:"streams" doc:"the paths of those that are public again"`
}

// confirmationRequest refuses any field, since a caller who sends one means to confirm less than everything.
type confirmationRequest struct{ Body *struct{} }

type confirmation struct{ Body ConfirmationBody }

func (s fleetAPI) confirmRestore(ctx context.Context, _ *confirmationRequest) (*confirmation, error) {
	opened, err := s.store.Confirm(ctx, now())
	if err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	paths := make([]string, len(opened))
	for i, v := range opened {
		paths[i] = token.Join(v.Scope, v.Namespace)
	}
	return &confirmation{ConfirmationBody{paths}}, nil
}

// noteUnconfirmed raises a condition while the store, or one of its streams, waits for confirmation.
func (w *conditionWatcher) noteUnconfirmed() {
	known := w.services.docs.Snapshot()
	var paths []string
	for _, r := range known.Routes() {
		if r.Unconfirmed {
			paths = append(paths, token.Join(r.Scope, r.Namespace))
		}
	}
	switch {
	case known.Unconfirmed:
		w.streams.Raise(condition.RestoreUnconfirmed, "", "all accounts")
	case len(paths) > 0:
		w.streams.Raise(condition.RestoreUnconfirmed, "", firstOf(paths))
	default:
		w.streams.Clear(condition.RestoreUnconfirmed, "")
	}
}
