package control

import (
	"context"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var errNoSeatForLink = problem(http.StatusConflict, apitypes.NoSeatForLink)

// watchLink takes a seat and returns the address of the watch page with its token, which is only a path if public_url is not set.
// subject may be "". The audit trail knows the change as the call viewer-token.
func (s viewerAPI) watchLink(ctx context.Context, stream, subject string, valid time.Duration) (link string, ends time.Time, err error) {
	in := new(viewerRequest)
	in.Body.Stream, in.Body.Subject = stream, subject
	in.Body.TTL, in.Body.EndsAt, err = apitypes.LinkTerms(now(), valid)
	if err != nil {
		return "", ends, problem(http.StatusBadRequest, err.Error())
	}
	out, err := s.viewerToken(ctx, in)
	if err != nil {
		return "", ends, err
	}
	seat, ok := out.Body.(Descriptor)
	if !ok {
		return "", ends, errNoSeatForLink
	}
	return apitypes.WatchURL(s.addresses.publicURL, stream, seat.Token), time.Unix(seat.ExpiresAt, 0).UTC(), nil
}
