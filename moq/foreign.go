package moq

import (
	"cmp"
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Each link to a foreign relay (see [route.IsForeign]) counts as a relay with publishers, and viewers get a track from
// all of them. But a foreign relay takes us for a publisher too, and nothing in its request tells whether that only
// repeats one of ours. Two that both offer a track would keep each other's subscriptions alive through us, and neither
// would ever end it. So the request of one that offers the track is withheld from the others, unless their claim
// outranks its own. That order has no cycles.

// foreign is a source that may be a link to a foreign relay. ForeignLink returns the hop id of that link, or 0. It is
// called with locks held.
type foreign interface {
	ForeignLink() uint64
}

func foreignLink(s Source) uint64 {
	if f, ok := s.(foreign); ok {
		return f.ForeignLink()
	}
	return 0
}

// claim is how a foreign relay offers a track.
type claim struct {
	wider  int    // see publisher.wider
	since  uint64 // see publisher.offers
	direct bool   // its link is at this relay
}

// outranks reports whether c serves the requests of the relay that has the claim of a requester. Links at different
// relays are often two ways to the same foreign one, so there only a longer namespace counts.
func (c claim) outranks(requester claim) bool {
	return c.wider < requester.wider || c.wider == requester.wider && c.direct && c.since < requester.since
}

// claims are those for one track, by hop id.
type claims map[uint64]claim

// claimsOf returns the claims of some publishers; nil if there are none.
func claimsOf(list []publisher, key TrackKey) (all claims) {
	for _, p := range list {
		since, offered := p.offers(key)
		if !offered || !route.IsForeign(p.relay) {
			continue
		}
		c := claim{wider: p.wider, since: since, direct: foreignLink(p.source) != 0}
		if _, published := p.tracks[key.Name]; published && key.Suffix == "" {
			c.wider = 0
		}
		all = all.with(p.relay, c)
	}
	return all
}

// with adds a claim. all can be nil.
func (all claims) with(relay uint64, c claim) claims {
	if all == nil {
		all = make(claims)
	}
	all[relay] = c
	return all
}

// updateClaims follows a change of the publishers. A claim outlasts its announcement while the feed does.
func (s *feedSet) updateClaims(list []publisher) {
	before := s.claims
	s.claims = claimsOf(list, s.t.key)
	for relay, c := range before {
		_, listed := s.claims[relay]
		if !listed && slices.ContainsFunc(s.all(), func(f *feed) bool { return f.relay == relay }) {
			s.claims = s.claims.with(relay, c)
		}
	}
	if len(s.claims) > 0 {
		s.t.changed.Open()
	}
}

// serves reports whether a request is for a publisher. See [SubscribeOptions.Relay].
func (all claims) serves(id feeder, relay uint64) bool {
	link, ok := route.Excluded(relay)
	if !ok {
		return relay == 0 || relay == id.relay
	}
	return id.relay != link && foreignLink(id.source) != link && !all.withheld(link, id.relay)
}

// withheld reports whether the requests that come over a link are withheld from another foreign relay.
func (all claims) withheld(link, from uint64) bool {
	own, offers := all[link]
	other, offered := all[from]
	return offers && offered && link != from && !other.outranks(own)
}

// withholds reports whether a request is withheld from any foreign relay.
func (all claims) withholds(relay uint64) bool {
	link, ok := route.Excluded(relay)
	for from := range all {
		if ok && all.withheld(link, from) {
			return true
		}
	}
	return false
}

// compare orders foreign relays in the same way at all of ours. None comes before one that outranks it.
func (all claims) compare(a, b uint64) int {
	return cmp.Or(cmp.Compare(all[a].wider, all[b].wider), cmp.Compare(all[a].since, all[b].since), cmp.Compare(a, b))
}

// Withholds reports whether the request of a relay without a hop id is not passed on to another such relay that may
// have the track, because that could be a loop. See [SubscribeOptions.Relay] for the argument.
func (b *Broadcast) Withholds(key TrackKey, relay uint64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return claimsOf(b.publishers, key).withholds(relay)
}

// AwaitWithheld waits until [Broadcast.Withholds] holds for a subscription. It returns false if ctx ends first.
func (t *Track) AwaitWithheld(ctx context.Context, relay uint64) bool {
	return t.wait(ctx, func() bool { return t.feeds.claims.withholds(relay) }) == nil
}

// CountWithheld counts a request for which [Broadcast.Withholds] holds.
func (o *Origin) CountWithheld() { o.withheld.Add(1) }

// Withheld returns how often CountWithheld has been called.
func (o *Origin) Withheld() uint64 { return o.withheld.Load() }
