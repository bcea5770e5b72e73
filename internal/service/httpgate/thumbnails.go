package httpgate

import (
	"context"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// ThumbnailOnly returns the grant of a token that the control API has made for the thumbnail of a broadcast alone; false = it is
// no such token, or its account is cut off. Such a token names the thumbnail's own path, which opens nothing anywhere else.
func (g *Gate) ThumbnailOnly(ctx context.Context, jwt, broadcast string) (auth.Grant, bool) {
	grant, err := g.Below(ctx, jwt, broadcast)
	if err != nil || !tokenid.IsClip(grant.TokenID) || len(grant.Subscribe) != 1 {
		return auth.Grant{}, false
	}
	if broadcast+"/"+grant.Subscribe[0].String() != thumbnail.Path(broadcast) {
		return auth.Grant{}, false
	}
	return grant, true
}
