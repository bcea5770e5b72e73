package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
)

// uploader sends reports of usage to one of the APIs, which share their store.
type uploader struct {
	relayID string
	node    string // in the fleet file; "" = none, or the same as relayID
	path    string
	to      []*controlapi.Client
	next    int // index in to of the API to try first
}

func newUploader(cfg Config, to []*controlapi.Client, path string) *uploader {
	u := &uploader{relayID: cfg.RelayID, path: path, to: to}
	if cfg.Node != cfg.RelayID {
		u.node = cfg.Node
	}
	return u
}

// send uploads a list of records. It tries one API after the other, starting with the last that responded.
func (u *uploader) send(ctx context.Context, records any) error {
	body, err := json.Marshal(struct {
		Node      string `json:"node"`
		FleetNode string `json:"fleet_node,omitempty"`
		Records   any    `json:"records"`
	}{u.relayID, u.node, records})
	if err != nil {
		return fmt.Errorf("encode usage: %w", err)
	}
	for range u.to {
		to := u.to[u.next]
		_, postErr := to.Post(ctx, u.path, body, usageupload.Timeout)
		if postErr == nil {
			return nil
		}
		err = fmt.Errorf("%s: %w", to.Base, postErr)
		if refusal, ok := errors.AsType[controlapi.Problem](postErr); ok && refusal.Status == http.StatusBadRequest {
			return err
		}
		u.next = (u.next + 1) % len(u.to)
	}
	return err
}
