package rights

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

const (
	// TicketLife is how long a ticket can be renewed if its issuer has given it neither a length nor an end.
	TicketLife = 24 * time.Hour
	// MaxLife is the longest that one token is valid.
	MaxLife = 366 * 24 * time.Hour
)

// Lifetime is the time for which a token is valid, and how far renewals can take it.
type Lifetime struct {
	Issued, Expires time.Time
	End             time.Time // zero = the token is an anonymous viewer's, or ends when it expires
}

// NewLifetime returns a lifetime that begins now, and is cut short by its end, which may be zero.
func NewLifetime(now time.Time, length time.Duration, end time.Time) Lifetime {
	l := Lifetime{Issued: now, Expires: now.Add(length), End: end}
	if !end.IsZero() && end.Before(l.Expires) {
		l.Expires = end
	}
	return l
}

// TicketLifetime returns that of a viewer's token whose issuer has asked for a length, an end, both or neither; zero = left out.
// usual is the length if neither was asked for.
func TicketLifetime(now time.Time, length time.Duration, end time.Time, usual time.Duration) Lifetime {
	switch {
	case length == 0 && end.IsZero():
		length, end = usual, now.Add(TicketLife).Truncate(time.Second)
	case length == 0: // its link has to open until the end
		length = MaxLife
	case end.IsZero():
		end = now.Add(length).Truncate(time.Second)
	}
	return NewLifetime(now, length, end)
}

// Renewal returns the lifetime of the token that replaces one with these claims. A token with an end keeps its length. An anonymous
// viewer's has no end, since anybody can get another for as long as the stream is public.
func Renewal(now time.Time, old token.Claims, usual time.Duration) Lifetime {
	switch end := FinalEnd(old.ID, len(old.Publish) > 0, old.Expires); {
	case !end.IsZero():
		return NewLifetime(now, old.Expires.Sub(old.IssuedAt), end)
	case tokenid.Anonymous(old.Subject):
		return NewLifetime(now, usual, end)
	}
	return TicketLifetime(now, 0, time.Time{}, usual)
}

// FinalEnd returns the time that no renewal of a token passes; zero = its id has none. A publisher's token that was given no end
// is final, because its holder has been granted no more than its first lifetime.
func FinalEnd(id string, publisher bool, expires time.Time) time.Time {
	end := tokenid.End(id)
	if end.IsZero() && publisher {
		return expires
	}
	return end
}
