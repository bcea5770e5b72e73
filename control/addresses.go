package control

import (
	"cmp"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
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
	path, credential := token.Join(v.Scope, v.Namespace), hlsCredential(v, apitypes.TokenPlaceholder)
	out.Ingest, out.HLS, out.Thumbnail = d.Ingest(apitypes.KeyPlaceholder), d.HLS(path, credential), d.Thumbnail(path, credential)
	out.Watch = b.watchPage(v.ID, "")
	if b.publicURL != "" {
		out.Reports = b.reports(v.ID, credential)
	}
}

// reports returns where a stream's players report, with a token unless that is "". It is only a path if public_url is not set.
func (b addressBook) reports(stream, signed string) string {
	return strings.TrimRight(b.publicURL, "/") + reportsPath(stream, signed)
}

// watchPage returns the address of a stream's watch page, with a token unless that is ""; "" = public_url is not set.
func (b addressBook) watchPage(stream, signed string) string {
	if b.publicURL == "" {
		return ""
	}
	return apitypes.WatchURL(b.publicURL, stream, signed)
}

// poster returns the thumbnail for a viewer with a token; "" = a request for it would certainly fail.
func (b addressBook) poster(v store.Stream, tokenID, signed string) string {
	d := b.directory()
	if !d.HasTranscoder() || tokenid.LacksHLS(tokenID) {
		return ""
	}
	return d.Thumbnail(token.Join(v.Scope, v.Namespace), hlsCredential(v, signed))
}

// hlsCredential returns the token to put into a stream's addresses at an HLS server; "" = they need none.
func hlsCredential(v store.Stream, signed string) string {
	if v.Public && v.Seats == nil && v.Turn == nil { // seats and turns need tokens
		return ""
	}
	return signed
}
