package services

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// List returns the services with their inventories, ordered by id. An inventory that no service reports is listed as an archive
// under its own id. file may be nil.
func (all States) List(now time.Time, file *fleet.File, inventories []apitypes.Archive) (list []fleet.ListedService) {
	for _, row := range all.Rows(now, file) {
		list = append(list, fleet.ListedService{Service: row})
	}
	for _, inventory := range inventories {
		reported := false
		for i, s := range all {
			if s.Archive == inventory.ID {
				list[i].Inventory, reported = &inventory, true
			}
		}
		if !reported {
			list = append(list, fleet.ListedService{Inventory: &inventory, Service: fleet.Service{
				ID: inventory.ID, Kind: apitypes.ArchiveService, Status: fleet.Unknown, Reason: string(fleet.ServiceUnwatched),
				LastSeen: int(max(now.Sub(inventory.Seen), 0) / time.Second),
			}})
		}
	}
	slices.SortStableFunc(list, func(a, b fleet.ListedService) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// WithArchive takes the id of a service or an inventory. It returns the inventory, or "" for a service without one, and all
// services that report it: an archive whose member.id has changed has several.
func (all States) WithArchive(id string) (ids []string, archive string) {
	archive = id
	if i := slices.IndexFunc(all, func(s State) bool { return s.ID == id }); i >= 0 {
		archive = all[i].Archive
	}
	if archive == "" {
		return []string{id}, ""
	}
	for _, s := range all {
		if s.Archive == archive {
			ids = append(ids, s.ID)
		}
	}
	return ids, archive
}
