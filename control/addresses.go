package control

import (
	"cmp"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/token"
)

// addressBook tells customers where to publish and where to watch.
type addressBook struct {
	services  *services.Registry
	tracker   *tracker.Tracker
	publicURL string // "" = not set
}

func (b addressBook) directory() services.Directory { return b.directoryNear("") }

// directoryNear is the directory for a stream that names a region, or "".
func (b addressBook) directoryNear(region string) services.Directory {
	file := cmp.Or(b.tracker.Fleet(), new(fleet.File))
	if file.IgnoresRegion(region) != "" {
		region = ""
	}
	return b.services.States(time.Now()).Directory(file.Home, region)
}

// fill adds the addresses of a stream to its document.
func (b addressBook) fill(out *Stream, v store.Stream, d services.Directory) {
	credential := apitypes.TokenPlaceholder
	if v.Public && v.Seats == nil && v.Turn == nil { // seats and turns need tokens
		credential = ""
	}
	out.Ingest, out.HLS = d.Ingest(apitypes.KeyPlaceholder), d.HLS(token.Join(v.Scope, v.Namespace), credential)
	if b.publicURL != "" {
		out.Watch = strings.TrimRight(b.publicURL, "/") + "/watch/" + v.ID
	}
}
