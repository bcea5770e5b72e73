package rights

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
)

// When a private stream is made public, caches at relays, HLS servers and publishers still have what it has just sent. This file
// keeps that from anonymous viewers.

// NoToken is the holder of a request that reads a public stream without a token.
const NoToken = "public"

const (
	// transit is how long media can be on its way from an encoder to a relay.
	transit = 2 * time.Second
	// ThumbnailAge is how old the picture of a thumbnail can be: the longest interval between two, and a long one between key frames.
	ThumbnailAge = 90 * time.Second
)

// The names of event timelines, as in package events.
const eventTrack, cueTrack, publicEvents, onceSuffix = "events", "scte35", "events.public", ".once"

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

// Broadcast is a live broadcast at a relay.
type Broadcast interface {
	// Restriction returns zero if the broadcast has nothing from before a time.
	Restriction(since time.Time) time.Time
}

// LiveTrack returns the track that the credential reads when it asks for one of the broadcast at an absolute path. Each group of an
// event timeline repeats earlier events, for up to a day, so an anonymous viewer reads a copy that has none from before the opening.
// If the publisher makes no such copy, the viewer gets nothing.
func (c Credential) LiveTrack(path string, b Broadcast, track string) string {
	switch {
	case c.LiveSince().IsZero(), replay.Within(path):
		return track
	case sidepath.Events.Within(path) && (track == eventTrack || track == publicEvents): // the API's events outlast its broadcasts
		return publicEvents
	case (track == eventTrack || track == cueTrack || track == publicEvents) && !b.Restriction(c.LiveSince()).IsZero():
		return track + onceSuffix
	}
	return track
}

// GroupsSince is LiveSince for the groups of a track that LiveTrack has returned. Catalogs are exempt, since they have no media and
// nothing plays without them.
func (c Credential) GroupsSince(track string) time.Time {
	switch since := c.LiveSince(); {
	case since.IsZero(), track == "catalog.json", track == "catalog", track == publicEvents:
		return time.Time{}
	case track == thumbnail.Track:
		return since.Add(ThumbnailAge)
	default:
		return since
	}
}
