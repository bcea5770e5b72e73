package control

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// This file decides what becomes of recordings when their stream or account is deleted.

// deleteOwner deletes the stream or account with an id by calling remove, and keeps or deletes its recordings as the caller has
// chosen. Without a choice, it refuses if there are any.
func deleteOwner(ctx context.Context, inventory store.Inventory, id, choice string, remove func() error) error {
	c := callerOf(ctx)
	if choice == "" {
		runs, err := inventory.CountRuns(ctx, id)
		if err != nil {
			return err
		}
		if runs > 0 {
			return problem(http.StatusConflict, fmt.Sprintf("it has recordings (%d): say whether to keep or delete them", runs)).as(codeHasRecordings)
		}
	} else if c.request != nil { // the details in the audit trail
		if err := json.NewEncoder(c.request).Encode(map[string]string{"recordings": choice}); err != nil {
			return err
		}
	}
	if err := remove(); err != nil || choice != apitypes.DeleteRecordings {
		return err
	}
	// Only now can no further run begin. After an error the recordings are listed as kept.
	_, err := inventory.OrderDeletion(ctx, now(), id, cmp.Or(c.operator.Name, c.scope))
	return err
}

// keptTimelines lists the timelines of deleted streams and accounts: the caller's own, or for an operator those of one account or all.
func (s recordingAPI) keptTimelines(ctx context.Context, in *timelineFilter) (*timelineList, error) {
	if in.Stream != "" {
		return nil, problem(http.StatusBadRequest, "want stream or kept, not both")
	}
	page, err := s.store.Inventory().KeptTimelines(ctx, now(), cmp.Or(callerOf(ctx).scope, in.Scope), in.After, in.Size())
	return &timelineList{page}, err
}

// KeptTimelines returns a page of those timelines, of one account or for "" of all.
func (d *streamDesk) KeptTimelines(ctx context.Context, scope, after string) (apitypes.TimelinePage, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	return d.recordings.store.Inventory().KeptTimelines(ctx, now(), scope, after, shownTimelines)
}
