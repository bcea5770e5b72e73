package apitypes

import (
	"errors"
	"strings"
	"time"
)

// The lifetimes that a watch link can have.
const (
	MinLinkLife = time.Minute
	MaxLinkLife = 7 * 24 * time.Hour
)

// NoSeatForLink says why a link cannot be made when the answer was to wait.
const NoSeatForLink = "all seats of this stream are taken, and a link needs one"

// LinkTerms returns ttl_s and ends_at for the token of a watch link. The token lasts as long as the link and cannot be renewed
// beyond it, so the link can be opened at any time until it ends.
func LinkTerms(now time.Time, valid time.Duration) (ttlS, endsAt int64, err error) {
	if valid < MinLinkLife || valid > MaxLinkLife {
		return 0, 0, errors.New("a link is valid for at least a minute and at most 7 days")
	}
	return int64(valid / time.Second), now.Add(valid).Unix(), nil
}

// WatchURL returns the address of a stream's watch page at an API. A token, unless it is "", goes into the fragment, which
// browsers send to no server.
func WatchURL(api, stream, token string) string {
	page := strings.TrimRight(api, "/") + "/watch/" + stream
	if token == "" {
		return page
	}
	return page + "#token=" + token
}
