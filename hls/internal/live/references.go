package live

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

// This file keeps renditions whose tracks are in another broadcast from viewers who may not watch that one.

// maxReferences bounds the other broadcasts whose media a rendition has had. Beyond it, nobody gets the rendition.
const maxReferences = 8

// Access reports whether the viewer of a request may watch another broadcast, and whether only with their token.
type Access func(broadcast string) (ok, private bool)

func hasReferences(c hlsindex.Catalog) bool {
	return slices.ContainsFunc(c.Renditions, func(r hlsindex.Rendition) bool {
		_, _, ok := feed.Referenced(r.Name)
		return ok
	})
}

// noteTrackLocked must be called with each track before anything of it is listed.
func (x *rendition) noteTrackLocked(track string) {
	other, _, ok := feed.Referenced(track)
	if ok && !slices.Contains(x.references, other) && len(x.references) <= maxReferences {
		x.references = append(x.references, other)
	}
}

// permits reports whether a viewer may have the rendition, and whether that is so only with their token.
func (x *rendition) permits(may Access) (ok, private bool) {
	x.stream.Mu.Lock()
	references := x.references
	x.stream.Mu.Unlock()
	for _, other := range references {
		ok, needsToken := may(other)
		if !ok {
			return false, false
		}
		private = private || needsToken
	}
	return len(references) <= maxReferences, private
}

// withheld returns the renditions that a viewer may not have, and whether another viewer may have fewer.
func (st *Stream) withheld(may Access) (all []*rendition, private bool) {
	st.Mu.Lock()
	renditions := slices.Clone(st.renditions)
	st.Mu.Unlock()
	for _, x := range renditions {
		ok, needsToken := x.permits(may)
		if private = private || needsToken; !ok {
			all = append(all, x)
		}
	}
	return all, private
}

// refersLocked reports whether the stream has had media of a broadcast that matches.
func (st *Stream) refersLocked(match func(broadcast string) bool) bool {
	return slices.ContainsFunc(st.renditions, func(x *rendition) bool { return slices.ContainsFunc(x.references, match) })
}
