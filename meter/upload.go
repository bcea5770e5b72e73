package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
)

// usageTime limits one report.
const usageTime = 30 * time.Second

// uploader sends reports of usage to one of the APIs, which share their store.
type uploader struct {
	relayID string
	node    string // in the fleet file; "" = none, or the same as relayID
	to      []*controlapi.Client
	next    int // index in to of the API to try first
}

func newUploader(cfg Config, to []*controlapi.Client) uploader {
	u := uploader{relayID: cfg.RelayID, to: to}
	if cfg.Node != cfg.RelayID {
		u.node = cfg.Node
	}
	return u
}

// post sends a list of records. It tries one API after the other, starting with the last that responded.
func (u *uploader) post(ctx context.Context, path string, records any) error {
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
		_, postErr := to.Post(ctx, path, body, usageTime)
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
