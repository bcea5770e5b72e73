package apilink

import (
	"context"
	"encoding/json"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
)

// SendInventory uploads one report about recordings, and returns what the API has decided about them.
type SendInventory func(context.Context, apitypes.Inventory) (apitypes.ArchiveOrders, error)

// upload returns once the API has stored something. Each kind of content travels alone, so that a refused one delays no other.
func (l *Link) upload(ctx context.Context, content apitypes.ServiceUpload) (receipt apitypes.UploadReceipt, err error) {
	err = l.call(ctx, apitypes.UploadPath, usageupload.Timeout, content, &receipt)
	if err == nil && (!receipt.Stored || content.Inventory != nil && receipt.Inventory == nil) {
		err = errNoAPI
	}
	return receipt, err
}

func (l *Link) uploadInventory(ctx context.Context) {
	err := l.service.Inventory(ctx, l.sendInventory)
	l.note(ctx, "recordings are not reported to the control API, or not deleted as it asks", err)
}

func (l *Link) sendInventory(ctx context.Context, inventory apitypes.Inventory) (apitypes.ArchiveOrders, error) {
	receipt, err := l.upload(ctx, apitypes.ServiceUpload{Inventory: &inventory})
	if err != nil {
		return apitypes.ArchiveOrders{}, err
	}
	return *receipt.Inventory, nil
}

// uploadUsage uploads the session log, if there is one, until ctx ends.
func (l *Link) uploadUsage(ctx context.Context) {
	if file := l.service.SessionLog; file != "" {
		_ = usageupload.Run(ctx, usageupload.Config{ // its only error is the end of ctx
			File: file, OffsetFile: usageupload.OffsetFile(file), SendEnded: l.sendEnded, SendOpen: l.sendOpen, Failures: l.tasks,
			StopTimeout: l.service.API.UsageTimeout,
		})
	}
}

func (l *Link) sendEnded(ctx context.Context, records any) error {
	list, err := json.Marshal(records)
	if err == nil {
		_, err = l.upload(ctx, apitypes.ServiceUpload{Sessions: list})
	}
	return err
}

func (l *Link) sendOpen(ctx context.Context, records any) error {
	list, err := json.Marshal(records)
	if err == nil {
		_, err = l.upload(ctx, apitypes.ServiceUpload{OpenSessions: list})
	}
	return err
}
