package relay

import (
	"sync"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// access turns a grant into what a session may do, and its limits.
func (r *Relay) access(g auth.Grant, setup lite.Setup) session.Access {
	a := session.Access{
		Origin: r.origin, Root: g.Root,
		Publish: g.MayPublish, Subscribe: g.MaySubscribe,
		NoPublish:     len(g.Publish) == 0 || setup.Role == lite.RoleSubscriber,
		NoSubscribe:   len(g.Subscribe) == 0 || setup.Role == lite.RolePublisher,
		Peer:          g.Peer,
		Upstream:      g.Upstream,
		Subscriptions: &r.sessions.Subscriptions,
	}
	if c := g.Credential(); !c.LiveSince().IsZero() { // a renewal has the same
		a.Since = c.GroupsSince
		a.Track = func(path string, b *moq.Broadcast, asked string) string { return c.LiveTrack(path, b, asked) }
	}
	if g.Lease.Renews() { // the rights may grow, also in a direction in which there are none yet
		a.Publish, a.Subscribe, a.Widened = g.Lease.MayPublish, g.Lease.MaySubscribe, g.Lease.Widened
		a.NoPublish, a.NoSubscribe = setup.Role == lite.RoleSubscriber, setup.Role == lite.RolePublisher
	}
	if g.Peer && g.ScopeFile != nil { // a relay that has joined the fleet
		a.Widened = r.scopes.memberRights.next
	}
	if g.Peer {
		a.Limits, a.Subscriptions = new(peerLimits(r.cfg.Load())), &r.linkSubscriptions
	} else if isRelay(g, setup) {
		a.Limits = new(clientLimits(r.cfg.Load()))
		a.Limits.Announcements = peerAnnouncements
	}
	return a
}

// clientLimits returns the configured limits of a client. Zero is "none" in the configuration and
// "default" in session.Limits, so "none" becomes a number out of reach.
func clientLimits(c *conf.Relay) session.Limits {
	orHuge := func(n uint64) int {
		if n == 0 {
			return 1 << 30
		}
		return int(min(n, 1<<30))
	}
	return session.Limits{
		Subscriptions: orHuge(c.Limits.SubscriptionsPerSession),
		Announcements: orHuge(c.Limits.AnnouncementsPerSession),
		OpenGroups:    orHuge(c.Limits.OpenGroupsPerSubscription),
		QueueBytes:    int(c.Limits.QueuePerSession),
		Bandwidth:     int64(c.Limits.BandwidthPerSession),
		MaxHops:       c.Cluster.MaxHops,
	}
}

// Limits of a peer. It pulls for all of its clients, so the limits of one client do not fit; these
// only keep a faulty relay from taking others down.
const (
	peerSubscriptions = 100_000
	peerAnnouncements = 1_000_000
	peerOpening       = 10_000 // requests being opened: after a failover all come at once
)

// isRelay guesses whether a client is a relay that came with an ordinary token: it has a hop id, and may do
// everything below the root that it dialled.
func isRelay(g auth.Grant, setup lite.Setup) bool {
	all := token.Patterns{token.Everything}
	return !g.Peer && !g.Public && setup.Hop != 0 && g.Publish.Covers(all) && g.Subscribe.Covers(all)
}

func peerLimits(c *conf.Relay) session.Limits {
	l := clientLimits(c)
	l.Subscriptions, l.Requests = peerSubscriptions, peerSubscriptions
	l.Announcements, l.Bandwidth = peerAnnouncements, 0
	l.Opening = peerOpening
	return l
}

// rightsSignal tells sessions that their rights have changed. The zero value is ready for use.
type rightsSignal struct {
	mu      sync.Mutex
	changed gate.Gate
}

func (s *rightsSignal) next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed.Next()
}

func (s *rightsSignal) raise() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed.Open()
}
