package agentdocs

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/token"
)

// PublicStreams returns the ids of the streams that anybody may watch without a token, by path. The map must not be changed.
func (t *Snapshot) PublicStreams() map[string]string { return t.public() }

// PublicSince returns from when on the media of the public streams that have been private is public, by path. The map must not be changed.
func (t *Snapshot) PublicSince() map[string]time.Time { return t.publicSince() }

func (d *streamDocs) findPublicSince() map[string]time.Time {
	all := make(map[string]time.Time)
	for _, r := range d.streams() {
		if !r.PublicSince.IsZero() {
			all[token.Join(r.Scope, r.Namespace)] = rights.Opening(r.PublicSince)
		}
	}
	return all
}

// StreamsWithoutHLS returns the ids of the streams whose viewers get no HLS. The map must not be changed.
func (t *Snapshot) StreamsWithoutHLS() map[string]bool { return t.withoutHLS() }

// publicStreams leaves out those that get no HLS, those whose seats or turns are limited, and those whose name may still carry a
// former owner's broadcast.
func (d *streamDocs) publicStreams() map[string]string {
	all := make(map[string]string)
	for _, r := range d.streams() {
		if r.Public && !r.NoHLS && !r.Seats && !r.Turns && !d.handovers[[2]string{r.Scope, r.Namespace}].Pending {
			all[token.Join(r.Scope, r.Namespace)] = r.Stream
		}
	}
	return all
}
