package up

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// This file replaces the keys that a removed server has on its disk.

// newKeysTimeout is how long the running server gets to take over new keys.
const newKeysTimeout = 30 * time.Second

// shareNewKeys puts new [sharedSecrets] into the database, and returns them.
func (s *Servers) shareNewKeys(ctx context.Context) (map[string]string, error) {
	operators, err := s.own.folder.Read(state.OperatorKey)
	if err != nil {
		return nil, err
	}
	cluster, err := plan.NewClusterKey()
	if err != nil {
		return nil, err
	}
	secrets := map[string]string{
		state.OperatorKey: withNewOperatorKeys(operators), state.MeterKey: parts.NewKey(""), state.ClusterKey: string(cluster.JSON()),
	}
	return secrets, s.store.ReplaceSecrets(ctx, secrets)
}

// withNewOperatorKeys returns a file of operators' keys with a new key on each line. Names, roles and comments stay.
func withNewOperatorKeys(file string) string {
	var out strings.Builder
	for line := range strings.Lines(file) {
		if entry := text.Trim(line); entry != "" && !strings.HasPrefix(entry, "#") {
			key, _ := text.KeyWords(entry)
			line = strings.Replace(line, key, parts.NewKey("ok_"), 1)
		}
		out.WriteString(line)
	}
	return out.String()
}

// awaitKeys waits until the running server has taken over new secrets, and returns a client with the new operator's key.
func (s *Servers) awaitKeys(ctx context.Context, secrets map[string]string) (*controlapi.Client, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, newKeysTimeout, errors.New("this server has not taken over the new ones: its log says why"))
	defer cancel()
	for range timing.Ticks(ctx, sharePeriod) {
		if own, _ := s.own.readSharedSecrets(); !maps.Equal(own, secrets) {
			continue
		}
		api, err := s.own.folder.API()
		if err != nil {
			return nil, err
		}
		if _, err := api.Members(ctx); err == nil {
			return api, nil
		}
	}
	return nil, context.Cause(ctx)
}

// replaceAccountKey replaces the key of the first account that servers keep in their records, unless it has been withdrawn. The
// tokens and stream keys that were made with it stay valid, since viewers and encoders are using them.
func replaceAccountKey(ctx context.Context, api *controlapi.Client, folder state.Folder) error {
	record, err := folder.Load()
	if err != nil {
		return err
	}
	account := api.Account(record.Account.ID)
	keys, _, err := account.Keys(ctx)
	if statusOf(err) == http.StatusNotFound {
		return nil
	}
	// After an earlier removal, the records of the servers differ.
	keys = slices.DeleteFunc(keys, func(k apitypes.StreamKey) bool { return k.ID != record.Account.KeyID && k.Name != ownKeyName })
	if err != nil || len(keys) == 0 {
		return err
	}
	record.Account, err = addKey(ctx, record.Account.ID, account)
	if err != nil {
		return fmt.Errorf("add a key to the first account: %w", err)
	}
	if err := folder.AsOwner(func() error { return folder.Save(record) }); err != nil {
		return err
	}
	for _, k := range keys {
		err = errors.Join(err, account.RetireKey(ctx, k.ID))
	}
	return err
}

// replaceKeys replaces the shared secrets and the first account's key, and returns a client with the new operator's key.
func (s *Servers) replaceKeys(ctx context.Context) (*controlapi.Client, error) {
	secrets, err := s.shareNewKeys(ctx)
	if err != nil {
		return nil, err
	}
	api, err := s.awaitKeys(ctx, secrets)
	if err != nil {
		return nil, err
	}
	return api, replaceAccountKey(ctx, api, s.own.folder)
}
