package server

import (
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

// This file keeps renditions whose tracks are in another broadcast from viewers who may not watch that one.

// maxReferences bounds the other broadcasts whose media a rendition has had. Beyond it, nobody gets the rendition.
const maxReferences = 8

func hasReferences(c hlsindex.Catalog) bool {
	return slices.ContainsFunc(c.Renditions, func(r hlsindex.Rendition) bool {
		_, _, ok := feed.Referenced(r.Name)
		return ok
	})
}

// noteTrackLocked must be called with each track before anything of it is listed.
func (x *rendition) noteTrackLocked(track string) {
	if other, _, ok := feed.Referenced(track); ok && !slices.Contains(x.references, other) && len(x.references) <= maxReferences {
		x.references = append(x.references, other)
	}
}

// permits reports whether a viewer may have a rendition, and whether that is so only with their token. A CDN that has the secret
// counts as a viewer without one, since it checks only the name in the URL.
func (r *run) permits(ctx context.Context, q request, x *rendition) (ok, private bool) {
	r.mu.Lock()
	references := x.references
	r.mu.Unlock()
	for _, other := range references {
		if _, err := r.service.authorizeLive(ctx, &request{broadcast: other}); err == nil {
			continue
		}
		if _, err := r.service.authorizeLive(ctx, &request{broadcast: other, token: q.token}); err != nil || q.fromCDN {
			return false, false
		}
		private = true
	}
	return len(references) <= maxReferences, private
}

// withheld returns the renditions that a viewer may not have, and whether another viewer may have fewer.
func (r *run) withheld(ctx context.Context, q request) (all []*rendition, private bool) {
	r.mu.Lock()
	renditions := slices.Clone(r.renditions)
	r.mu.Unlock()
	for _, x := range renditions {
		ok, needsToken := r.permits(ctx, q, x)
		if private = private || needsToken; !ok {
			all = append(all, x)
		}
	}
	return all, private
}

// refersLocked reports whether the run has had media of a broadcast that matches.
func (r *run) refersLocked(match func(broadcast string) bool) bool {
	return slices.ContainsFunc(r.renditions, func(x *rendition) bool { return slices.ContainsFunc(x.references, match) })
}
