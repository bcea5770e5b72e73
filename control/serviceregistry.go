package control

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

type serviceList struct {
	Body struct {
		Services []fleet.ListedService `json:"services" nullable:"false"`
		Next     string                `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

func (s *serviceAPI) listServices(ctx context.Context, in *params.Paging) (*serviceList, error) {
	inventories, err := s.store.Inventory().Archives(ctx)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	all := s.registry.States(now).List(now, s.tracker.Fleet(), inventories)
	out := new(serviceList)
	out.Body.Services, out.Body.Next = params.Page(*in, all, func(v fleet.ListedService) string { return v.ID })
	return out, nil
}

type forgetRequest struct {
	ID         string `path:"id" maxLength:"64" doc:"of a service; with recordings also that of an archive's inventory"`
	Recordings bool   `query:"recordings" doc:"also drop the list of an archive's recordings; needs the role administer"`
}

// forgetService drops a service. One that still runs returns with its next poll.
func (s *serviceAPI) forgetService(ctx context.Context, in *forgetRequest) (*struct{}, error) {
	if in.Recordings && !callerOf(ctx).operator.Role.Includes(Administer) {
		return nil, problem(http.StatusForbidden, "dropping the list of recordings needs the role "+string(Administer))
	}
	unaudited := store.WithRecording(ctx, &store.Recording{Saved: true})
	if err := s.sync(unaudited); err != nil { // or a report that waits would bring it back
		return nil, err
	}
	ids, archive := []string{in.ID}, ""
	if in.Recordings {
		ids, archive = s.registry.States(time.Now()).WithArchive(in.ID)
	}
	found, err := s.forget(ctx, ids, archive)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, problem(http.StatusNotFound, "the fleet has no such service")
	}
	_ = s.sync(unaudited) // otherwise the next round drops it
	return nil, nil
}

// forget drops services, and the inventory of an archive unless that is "". The inventory goes first, so that the same call
// finishes the work after a failure.
func (s *serviceAPI) forget(ctx context.Context, ids []string, archive string) (found bool, err error) {
	note := func(result error) {
		if !errors.Is(result, store.ErrNotFound) {
			found, err = true, result
		}
	}
	if archive != "" {
		note(s.store.Inventory().ForgetArchive(ctx, archive))
	}
	if found && err == nil { // a new revision makes an archive that still runs upload its inventory again
		err = s.store.Inventory().Reissue(ctx, now())
	}
	for _, id := range ids {
		if err == nil {
			note(s.store.Services().Forget(ctx, id))
		}
	}
	return found, err
}
