package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// usageTime limits one report.
const usageTime = 30 * time.Second

// uploader sends reports of usage to one of the APIs, which share their store.
type uploader struct {
	relayID string
	node    string // in the fleet file; "" = none, or the same as relayID
	to      []*endpoint
	next    int // index in to of the API to try first
}

// newUploader has connections of its own.
func newUploader(cfg Config, key func() string, transport http.RoundTripper) uploader {
	u := uploader{relayID: cfg.RelayID}
	if cfg.Node != cfg.RelayID {
		u.node = cfg.Node
	}
	for _, at := range cfg.API {
		u.to = append(u.to, newEndpoint(at, key, transport))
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
		_, postErr := to.post(ctx, path, body, usageTime)
		if postErr == nil {
			return nil
		}
		err = fmt.Errorf("%s: %w", to.url, postErr)
		if status, ok := errors.AsType[*statusError](postErr); ok && status.status == http.StatusBadRequest {
			return err
		}
		u.next = (u.next + 1) % len(u.to)
	}
	return err
}
