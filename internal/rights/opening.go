package rights

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
)

// When a private stream is made public, caches at relays, HLS servers and publishers still have what it has just sent. This file
// keeps that from anonymous viewers.

// NoToken is the holder of a request that reads a public stream without a token.
const NoToken = "public"

const (
	// transit is how long media can be on its way from an encoder to a relay.
	transit = 2 * time.Second
	// eventsRepeat is how long an event is repeated after its end: events.Linger.
	eventsRepeat = 10 * time.Second
	// ThumbnailAge is how old the picture of a thumbnail can be: the longest interval between two, and a long one between key frames.
	ThumbnailAge = 90 * time.Second
)

// Opening returns the time from which on media is public, in a stream that was made public at a time; zero = always.
func Opening(madePublic time.Time) time.Time {
	if madePublic.IsZero() {
		return madePublic
	}
	return madePublic.Add(transit + time.Second/2).Truncate(time.Second)
}

// LiveSince returns the time before which the credential gets no live media; zero = it gets all that caches have.
func (c Credential) LiveSince() time.Time {
	if c.Account == "" || !tokenid.Anonymous(c.Holder) && (c.Holder != NoToken || c.KeyID != "") {
		return time.Time{}
	}
	return c.From
}

// GroupsSince is LiveSince for the groups of a track, some of which repeat what was sent earlier. Catalogs are exempt, since they
// have no media and nothing plays without them.
func (c Credential) GroupsSince(track string) time.Time {
	switch since := c.LiveSince(); {
	case since.IsZero(), track == "catalog.json", track == "catalog":
		return time.Time{}
	case track == "events":
		return since.Add(eventsRepeat)
	case track == thumbnail.Track:
		return since.Add(ThumbnailAge)
	default:
		return since
	}
}
