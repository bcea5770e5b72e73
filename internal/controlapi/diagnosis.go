package controlapi

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// since returns the query for a period that lasts until now. The zero time leaves its start to the API.
func since(from time.Time) url.Values {
	if from.IsZero() {
		return url.Values{}
	}
	return url.Values{"from": {from.UTC().Format(time.RFC3339)}}
}

// Diagnosis says whether it was good since a time; the zero time asks about now.
func (r StreamResource) Diagnosis(ctx context.Context, from time.Time) (apitypes.StreamDiagnosis, []byte, error) {
	return call[apitypes.StreamDiagnosis](ctx, r.api, http.MethodGet, r.path+"/diagnosis?"+since(from).Encode(), nil)
}

// ViewerDiagnosis says whether one viewer's playback was good since a time; the zero time asks about all that is kept.
func (r StreamResource) ViewerDiagnosis(ctx context.Context, subject string, from time.Time) (apitypes.ViewerDiagnosis, []byte, error) {
	q := since(from)
	q.Set("subject", subject)
	return call[apitypes.ViewerDiagnosis](ctx, r.api, http.MethodGet, r.path+"/viewers/diagnosis?"+q.Encode(), nil)
}

// Viewers returns up to limit of those who have watched since a time, the last seen first, and whether more may follow.
func (r StreamResource) Viewers(ctx context.Context, from time.Time, onlyFaulty bool, limit int) (all []apitypes.Viewer, more bool, err error) {
	const maxPage = 1000
	type list struct {
		Viewers []apitypes.Viewer
		Next    string
	}
	all = []apitypes.Viewer{}
	q := since(from)
	q.Set("faulty", strconv.FormatBool(onlyFaulty))
	for {
		q.Set("limit", strconv.Itoa(min(limit-len(all), maxPage)))
		some, _, err := call[list](ctx, r.api, http.MethodGet, r.path+"/viewers?"+q.Encode(), nil)
		if err != nil {
			return nil, false, err
		}
		all = append(all, some.Viewers...)
		if some.Next == "" || some.Next == q.Get("after") || len(all) >= limit {
			return all, some.Next != "", nil
		}
		q.Set("after", some.Next)
	}
}

// WatchLink is the address of a stream's watch page with the token of one seat.
type WatchLink struct {
	URL     string    `json:"url"`
	TokenID string    `json:"token_id,omitempty"`
	Ends    time.Time `json:"ends,omitzero"`
}

// WatchLink seats a viewer, whose subject may be "". If the API does not know its public address, the link has the one that this
// client uses.
func (r StreamResource) WatchLink(ctx context.Context, subject string, valid time.Duration) (WatchLink, error) {
	ttl, endsAt, err := apitypes.LinkTerms(time.Now(), valid)
	if err != nil {
		return WatchLink{}, err
	}
	type descriptor struct {
		Token, Watch string
		TokenID      string `json:"token_id"`
		ExpiresAt    int64  `json:"expires_at"`
	}
	fields := Fields{"stream": r.id, "subject": subject, "ttl_s": ttl, "ends_at": endsAt}
	seat, _, err := call[descriptor](ctx, r.api, http.MethodPost, "/v1/tokens/viewer", fields)
	switch {
	case err != nil:
		return WatchLink{}, err
	case seat.Token == "":
		return WatchLink{}, Problem{Status: http.StatusConflict, Detail: apitypes.NoSeatForLink}
	case seat.Watch == "":
		seat.Watch = r.WatchPage(seat.Token)
	}
	return WatchLink{seat.Watch, seat.TokenID, time.Unix(seat.ExpiresAt, 0).UTC()}, nil
}

// WatchPage returns the address of its watch page at the API as this client reaches it. token may be "".
func (r StreamResource) WatchPage(token string) string {
	return apitypes.WatchURL(redact(r.api.Base.JoinPath()), r.id, token)
}
