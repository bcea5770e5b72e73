package control

import (
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// lifetime is the time for which a token is valid, and how far renewals can take it.
type lifetime struct {
	issued, expires time.Time
	end             time.Time // zero = it can be renewed without end
}

// newLifetime returns a lifetime that begins now, and is cut short by its end.
func newLifetime(length time.Duration, end time.Time) lifetime {
	l := lifetime{issued: now(), end: end}
	l.expires = l.issued.Add(length)
	if !end.IsZero() && end.Before(l.expires) {
		l.expires = end
	}
	return l
}

// requestedLifetime returns the lifetime that a call asks for with ttl_s and ends_at. Either is 0 if it was left out.
func requestedLifetime(ttl, endsAt int64, usual time.Duration) (lifetime, error) {
	length := usual
	if ttl > 0 {
		length = time.Duration(ttl) * time.Second
	}
	if endsAt == 0 {
		return newLifetime(length, time.Time{}), nil
	}
	l := newLifetime(length, time.Unix(endsAt, 0).UTC())
	if !l.issued.Before(l.end) {
		return l, problem(http.StatusBadRequest, "ends_at has passed: want a time in Unix seconds")
	}
	return l, nil
}

// renewedLifetime returns the lifetime of the token that replaces one with these claims. A token with an end keeps its length.
func renewedLifetime(old token.Claims, usual time.Duration) lifetime {
	end := finalEnd(old.ID, len(old.Publish) > 0, old.Expires)
	if end.IsZero() {
		return newLifetime(usual, end)
	}
	return newLifetime(old.Expires.Sub(old.IssuedAt), end)
}

// finalEnd returns the time that no renewal of a token passes; zero = there is none. A publisher's token that was given no end
// is final, because its holder has been granted no more than its first lifetime.
func finalEnd(id string, publisher bool, expires time.Time) time.Time {
	end := tokenid.End(id)
	if end.IsZero() && publisher {
		return expires
	}
	return end
}

// unixOrZero returns a time as the API writes it, where 0 means none.
func unixOrZero(at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return at.Unix()
}
