package ietf

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// shares reports whether the peer's namespaces are open to other publishers, as the drafts have it. To a peer that
// knows hop ids or prices, or speaks moq-lite too, a namespace is a broadcast with one publisher.
func (s *Session) shares() bool { return s.plain() && !s.linked() || s.foreign() }

// plain reports whether the peer knows nothing beyond the drafts.
func (s *Session) plain() bool {
	return !s.peerSetup.Hop().OK && !s.peerSetup.RelayCost.OK && !s.quirks().contiguous
}

// linked reports whether the peer is a server or belongs to our cluster.
func (s *Session) linked() bool { return !s.peer.Config.Server || s.peer.Access.Peer }

// foreign reports whether we are a relay, and the peer is a foreign one, see [route.IsForeign].
func (s *Session) foreign() bool {
	return s.peer.Config.Tracks && s.linked() && s.plain() && s.peerSetup.Implementation != implementation
}

// ForeignLink returns the hop id that stands for the peer if that is a foreign relay, and otherwise 0.
func (u *upstream) ForeignLink() uint64 {
	if !u.s.foreign() {
		return 0
	}
	return u.s.foreignID
}

// publishersAt returns the hop id of the relay at which the peer's publications are.
func (s *Session) publishersAt() uint64 {
	if s.foreign() {
		return s.foreignID
	}
	return s.peer.Access.Origin.ID()
}

// sharedID returns the first hop for a namespace that the peer begins to share.
func (s *Session) sharedID(path string) uint64 {
	return s.peer.Access.Origin.SharedID(s.peer.Path(path), core.RandomID())
}

// routesTracks reports whether both sides are relays that tell each other who publishes a shared namespace.
func (s *Session) routesTracks() bool { return s.peer.Config.Tracks && s.peerTracks && s.d.Cluster }

// namespaceOf returns the path itself, unless it is that of a publication, and the peer knows those.
func (s *Session) namespaceOf(path string) string {
	if p, ok := route.ParsePublication(path); ok && s.routesTracks() {
		return p.Namespace
	}
	return path
}

// relayPath returns the HOP_PATH of a SUBSCRIBE or FETCH for the publishers at a relay, or nil if it is for all.
func (s *Session) relayPath(relay uint64) []uint64 {
	if !s.routesTracks() || relay == 0 {
		return nil
	}
	return []uint64{relay}
}

// namesRelay reports whether a request of the peer has a relayPath.
func (s *Session) namesRelay(p moqt.Params) bool { return s.routesTracks() && len(p.HopPath) == 1 }

// relayOf returns whose publishers a request of the peer is for, see [moq.SubscribeOptions.Relay].
func (s *Session) relayOf(p moqt.Params) uint64 {
	switch {
	case s.namesRelay(p):
		return min(p.HopPath[0], wire.MaxVarint) // publications name no wider id
	case s.foreign():
		return route.AllBut(s.foreignID)
	}
	return 0
}

// infoFrom is infoOf for a request that is for the publishers at a relay.
func (s *Session) infoFrom(ctx context.Context, t *moq.Track, relay uint64) (moq.TrackInfo, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	return t.InfoFrom(ctx, relay)
}

// restarted reports whether the text of an error says that the peer, one of our relays, has restarted the track. The
// drafts have no code for that.
func (s *Session) restarted(reason string) bool { return s.routesTracks() && reason == restartedReason }

const restartedReason = "track restarted"

// sharedRoute returns the route of a namespace that the peer shares.
func (s *Session) sharedRoute(id uint64) route.Route {
	if s.foreign() {
		return route.Route{Hops: []uint64{id, 0, s.foreignID}}
	}
	return route.Route{Hops: []uint64{id, 0}}
}

// Below returns the source for a namespace below that of u.
func (u *upstream) Below(suffix string) moq.Source {
	return &upstream{s: u.s, path: wire.JoinPath(u.path, suffix), below: true}
}

// barred reports whether a track is below what the peer has announced, at a path that it may not publish.
func (u *upstream) barred(key moq.TrackKey) bool {
	return (u.below || key.Suffix != "") && !u.s.peer.Access.Publish(wire.JoinPath(u.path, key.Suffix))
}

// lastSerial is that of the newest publication in this process.
var lastSerial atomic.Uint64

func nextSerial() uint64 {
	for {
		last := lastSerial.Load()
		if next := max(last+1, uint64(time.Now().UnixMicro())); lastSerial.CompareAndSwap(last, next) {
			return next
		}
	}
}

// announcePublication tells all relays that the peer publishes a namespace that we have learnt, or one track of it,
// until withdraw is called. The caller sets OneTrack and Track.
func (s *Session) announcePublication(path string, p route.Publication) (withdraw func()) {
	p.Namespace, p.Relay, p.Serial = s.peer.Path(path), s.publishersAt(), nextSerial()
	if !s.shares() || p.OneTrack && s.pace.Await(s.peer.Conn.Context()) != nil {
		return func() {}
	}
	k := &s.learnt
	k.mu.Lock()
	defer k.mu.Unlock()
	k.n.AnnouncePublication(time.Now(), p, k.names[path].source, route.Route{})
	return func() { k.n.Withdraw(time.Now(), p.Path()) }
}

// takeOver gives a shared namespace a new id, because the peer has replaced a track of another publisher. Those who
// watch announcements then see another broadcast.
func (s *Session) takeOver(path string) {
	k := &s.learnt
	k.mu.Lock()
	defer k.mu.Unlock()
	name := k.names[path]
	if name == nil || name.tookOver || !s.shares() {
		return
	}
	name.sharedID, name.tookOver = route.SharedID(core.RandomID()), true
	k.n.Announce(time.Now(), s.peer.Path(path), name.source, s.sharedRoute(name.sharedID))
}
