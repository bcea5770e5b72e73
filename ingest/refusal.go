package ingest

import (
	"errors"
	"net/http"
	"slices"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
)

// Why an encoder is refused, beside what the relay says.
var (
	errNoName     = errors.New("the stream key names no broadcast")
	errSecretName = errors.New("the name of the broadcast holds a token or key: want NAME?token=TOKEN, or a stream key (sk_…) alone")
	errTaken      = errors.New("another encoder publishes this broadcast")
	errSending    = errors.New("another encoder with the same token or key is sending: stop it, or add cost=10000000 to stand by")
	errFull       = errors.New("there are as many broadcasts as this ingest takes")
	errRelay      = errors.New("the relay does not answer")
	errKeys       = errors.New("this ingest takes stream keys (sk_…) alone")
)

// refusals are those with a reason of their own, by HTTP status. SRT has the same numbers.
var refusals = []struct {
	error
	status int
}{
	{errOffer, http.StatusBadRequest}, {errCodecs, http.StatusUnprocessableEntity}, {errTrackLimit, http.StatusUnprocessableEntity},
	{errNoName, http.StatusNotFound}, {errSecretName, http.StatusBadRequest}, {errCost, http.StatusBadRequest},
	{errTaken, http.StatusConflict}, {errKey, http.StatusUnauthorized}, {errNoAPI, http.StatusUnauthorized},
	{errKeys, http.StatusUnauthorized},
	{errRelay, http.StatusGatewayTimeout}, {errAPI, http.StatusBadGateway}, {errSending, http.StatusConflict},
}

// notGranted are the reasons of a relay for which a valid token does not cover a broadcast.
var notGranted = []string{"role-not-granted", "path-not-covered", "path-not-granted"}

// refusal is the answer for an encoder.
func refusal(err error) (status int, text string) {
	if forbidden, ok := errors.AsType[forbiddenError](err); ok {
		return http.StatusForbidden, forbidden.Error()
	}
	if limit, ok := errors.AsType[*limitError](err); ok {
		return limit.status, limit.text
	}
	for _, known := range refusals {
		if errors.Is(err, known.error) {
			return known.status, known.Error()
		}
	}
	if closed, ok := errors.AsType[*session.CloseError](err); ok && slices.Contains(notGranted, closed.Reason) {
		return http.StatusForbidden, "the token does not allow publishing this broadcast"
	}
	if client.Refused(err) { // over HTTP a relay gives no reason
		return http.StatusUnauthorized, "the relay refuses the token, or does not allow it this broadcast"
	}
	return http.StatusBadGateway, "the relay cannot be reached"
}

// srtReason is a refusal as SRT has it.
func srtReason(err error) srt.RejectionReason {
	switch status, _ := refusal(err); status {
	case http.StatusConflict:
		return srt.REJX_CONFLICT
	case http.StatusServiceUnavailable, http.StatusTooManyRequests: // SRT has one code for a full server and an exceeded quota
		return srt.REJX_OVERLOAD
	case http.StatusBadGateway, http.StatusGatewayTimeout:
		return srt.REJX_GW
	default:
		return srt.REJX_BAD_REQUEST + srt.RejectionReason(status-http.StatusBadRequest)
	}
}
