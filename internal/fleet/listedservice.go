package fleet

import "github.com/moqmesh/moqmesh/internal/controlapi/apitypes"

// ListedService is a service in the control API's list of them.
type ListedService struct {
	Service
	Inventory *apitypes.Archive `json:"inventory,omitempty" doc:"the recordings that an archive has reported"`
}

// ServiceUnwatched is why the state of an archive is unknown, and raises no alerts.
const ServiceUnwatched Reason = "only its recordings are known: it has no member.id, or was forgotten without them"
