package ietf

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Session is a session of MoQ Transport, a session.Engine. Its methods are safe for concurrent use.
type Session struct {
	v    moqt.Version
	peer peering.Peer

	foreignID uint64 // stands for the peer in hop lists if it is a foreign relay

	// Set by the handshake:
	peerSetup   moqt.Setup
	peerRanges  bool // see optionRanges
	peerTracks  bool // see optionTracks
	d           moqt.Dialect
	requests    requests
	early       []*incoming  // streams that arrived before the peer's SETUP
	setupStream *setupStream // for the peer's GOAWAY; nil up to 16

	aliases numbered[*pull]         // tracks that we read, by the peer's alias
	serving numbered[*subscription] // tracks that the peer reads, by request id
	fetches numbered[*fetching]     // groups that we fetch, by request id
	pulls   atomic.Int64            // our subscriptions, including those not accepted yet
	pace    peering.Pace            // of the peer's advertisements
	learnt  learnt                  // namespaces that the peer advertises

	earlyDatagrams earlyDatagrams

	firstIgnored sync.Once // see noteIgnored

	reading    reading  // tracks that the peer reads
	publishing reading  // tracks that it has sent PUBLISH for
	prefixes   prefixes // for which it has requested all tracks

	advertised    core.Slots // PUBLISH_NAMESPACE of the peer, which do not count as Requests
	subscriptions core.Slots // subscriptions of the peer
}

// Version is the draft that the session uses.
func (s *Session) Version() moqt.Version { return s.v }

// Protocol names the draft, such as "moq-transport-18".
func (s *Session) Protocol() string { return s.v.String() }

// Conn is the underlying connection.
func (s *Session) Conn() core.Conn { return s.peer.Conn }

// PeerSetup returns the peer's SETUP in the form of moq-lite.
func (s *Session) PeerSetup(context.Context) (lite.Setup, error) {
	setup := lite.Setup{Path: s.peerSetup.Path, Hop: s.peerSetup.Hop().V}
	if s.peerSetup.RelayCost.OK {
		setup.Cost = lite.Some(s.peerSetup.RelayCost.V)
	}
	return setup, nil
}

// Run serves the session until either side closes it or ctx ends, and returns the reason: a
// [core.CloseError] if there was a close code, otherwise a [core.LostError]. All goroutines of the
// session have ended by then.
func (s *Session) Run(ctx context.Context, access core.Access) error {
	defer s.learnt.leave()
	return s.peer.Serve(ctx, access, s.start)
}

// start starts everything except the sender.
func (s *Session) start() {
	l := s.peer.Limits
	s.advertised.SetMost(int64(l.Announcements + l.Requests)) // learn enforces the limit; refused ones can stay open for a while
	s.subscriptions.SetMost(int64(l.Subscriptions))
	s.joinOrigin()
	s.peer.Work.Run(s.requests.run)
	s.peer.Work.Run(s.acceptUni)
	s.peer.Work.Run(s.receiveDatagrams)
	if !s.peer.Access.NoPublish {
		s.peer.Work.Run(s.discover)
	}
	if !s.peer.Access.NoSubscribe {
		s.peer.Work.Run(s.advertise)
	}
}

// Close ends the session immediately.
func (s *Session) Close(code core.SessionCode, reason string) { s.peer.Conn.Close(code, reason) }

// Finish waits until all data of finished tracks has been sent, or until ctx ends, and then closes
// the session without an error.
func (s *Session) Finish(ctx context.Context) { s.peer.Finish(ctx) }

// Pending reports whether the peer is waiting for an answer or for the rest of a track.
func (s *Session) Pending() bool { return !s.peer.Pending.None() }

// Queued estimates how many bytes are waiting in the transport.
func (s *Session) Queued() int64 { return s.peer.Sender.Queued() }

// Offers is the number of broadcasts that the peer publishes.
func (s *Session) Offers() int { return s.peer.Link.Offers() }

// SetLinkCost changes our price for pulling from the peer. If it is absent, the peer's own price
// applies, or 1.
func (s *Session) SetLinkCost(cost lite.Optional) { s.peer.Link.SetCost(cost) }

// SetLinkCapacity changes [core.Config.Capacity].
func (s *Session) SetLinkCapacity(bits uint64) { s.peer.Link.SetCapacity(bits) }

// Idle reports whether neither side has a subscription and no answer is pending. Announcements do
// not count.
func (s *Session) Idle() bool {
	return s.pulls.Load() == 0 && s.subscriptions.Taken() == 0 && s.peer.Pending.None()
}

// takeGoaway handles the peer's GOAWAY. A second one ends the session.
func (s *Session) takeGoaway(m moqt.Goaway) error {
	switch {
	case s.peer.Config.Server && m.URI != "":
		return peering.Violated("goaway of a client names a place")
	case !s.peer.GoesAway(m.URI, m.Timeout):
		return peering.Violated("second goaway")
	}
	return nil
}

// Goaway asks the peer to leave, and to connect to uri if that is not empty (at most [moqt.MaxURI]
// bytes; clients cannot send one). From then on new requests of the peer fail; running ones
// continue. Only the first call has an effect.
func (s *Session) Goaway(ctx context.Context, uri string) error { return s.GoawayWithin(ctx, uri, 0) }

// GoawayWithin is like Goaway, and says when the session will be closed; 0 = it does not say.
// Drafts before 17 cannot carry that.
func (s *Session) GoawayWithin(ctx context.Context, uri string, timeout time.Duration) error {
	if !s.peer.Leaving.CompareAndSwap(false, true) {
		return nil
	}
	if !s.peer.Config.Server {
		uri = "" // only servers can send one
	}
	return s.requests.goaway(ctx, moqt.Goaway{URI: uri, Timeout: timeout})
}
