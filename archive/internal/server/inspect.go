package server

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Inspect opens the folder and the bucket of a configuration without changing them.
func Inspect(ctx context.Context, cfg conf.Config, log *slog.Logger) (*store.Inspection, error) {
	opts, err := storeOptions(ctx, cfg, log)
	if err != nil {
		return nil, err
	}
	return store.Inspect(ctx, cfg.Folder, opts)
}

// DryRun says what a configuration would hide and delete now, with the last rules that the control API has given the archive.
// An error comes with what is known nevertheless.
func DryRun(ctx context.Context, cfg conf.Config, in *store.Inspection) (store.Forecast, error) {
	known, rulesErr := savedRules(cfg.API, in)
	f, err := in.Forecast(ctx, policyOf(cfg.Retention, known, store.DiskSize(cfg.Folder)))
	return f, errors.Join(rulesErr, err)
}

func savedRules(api conf.API, in *store.Inspection) (*rules, error) {
	var doc apitypes.RecordingRules
	saved, err := in.Rules()
	known := err == nil && json.Unmarshal(saved, &doc) == nil
	switch {
	case api.URL != "" && !known:
		return nil, errors.New("the folder has no rules of the control API yet, so the limits of accounts are left out")
	case api.URL != "":
		return newRules(doc), nil
	case len(doc.Accounts) > 0:
		return new(rules), errors.New("the folder has limits of accounts from a control API, which are left out because api.url is not set")
	}
	return new(rules), nil
}
