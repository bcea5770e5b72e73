// Package moqlite implements moq-lite over a [core.Conn]: it serves the broadcasts of an
// [moq.Origin] to the peer, and adds the peer's to it.
//
// moq-lite-07 shares sessions, lookups, the sender and the parser of groups with the earlier versions. Files that end in 07 have what it
// does differently.
//
// Start with [Handshake]. The caller then decides what the peer may do and calls [Session.Run].
package moqlite

import (
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Session is a session of moq-lite, a session.Engine. Its methods are safe for concurrent use.
type Session struct {
	v    lite.Version
	peer peering.Peer

	datagrams  sync.Once // starts receiveDatagrams with our first subscription
	lookups    lookups   // recent requests for track info
	noteDenied sync.Once

	setupOnce      sync.Once
	setupc         chan struct{}   // closed when peerSetup is set
	peerSetup      lite.Setup      // valid when setupc is closed
	peerExtensions setupExtensions // valid when setupc is closed
	legacy         core.Stream     // the SETUP stream of 01 and 02; the session ends with it

	// On 07:
	announceStream    chan io.Reader // gets the peer's
	hasAnnounceStream atomic.Bool
	auth              authStreams
	ranges            core.Slots // that the peer's subscriptions have besides their first

	mu         sync.Mutex               // guards what follows
	nextID     uint64                   // next subscribe id
	subscribed map[uint64]*pull         // our subscriptions by id
	awaited    map[uint64]*awaitedGroup // our fetches on 07, likewise
	served     map[uint64]struct{}      // subscribe ids of the peer
}

// Version is the version that the session uses.
func (s *Session) Version() lite.Version { return s.v }

// Protocol names the version, such as "moq-lite-05".
func (s *Session) Protocol() string { return s.v.String() }

// Conn is the underlying connection.
func (s *Session) Conn() core.Conn { return s.peer.Conn }

// PeerSetup waits for the peer's SETUP and returns it. Up to 04 it is empty.
func (s *Session) PeerSetup(ctx context.Context) (lite.Setup, error) {
	select {
	case <-s.setupc:
		return s.peerSetup, nil
	case <-s.peer.Conn.Context().Done():
		return lite.Setup{}, context.Cause(s.peer.Conn.Context())
	case <-ctx.Done():
		return lite.Setup{}, context.Cause(ctx)
	}
}

// Run serves the session until either side closes it or ctx ends, and returns the reason: a
// [core.CloseError] if there was a close code, otherwise a [core.LostError]. All goroutines of the
// session have ended by then.
func (s *Session) Run(ctx context.Context, access core.Access) error {
	return s.peer.Serve(ctx, access, s.start)
}

// start starts everything except the sender.
func (s *Session) start() {
	s.checkRequiredPath()
	s.ranges.SetMost(int64(s.peer.Limits.Subscriptions))
	s.peer.Work.Run(s.acceptUni)
	s.peer.Work.Run(s.acceptBidi)
	if s.legacy != nil {
		s.peer.Work.Run(s.watchLegacy)
	}
	if s.v >= lite.V07 {
		s.peer.Work.Run(s.discover07)
	} else if !s.peer.Access.NoPublish {
		s.peer.Work.Run(s.discover)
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
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.subscribed) == 0 && len(s.served) == 0 && s.peer.Pending.None()
}

// Token is the one in the peer's SETUP. Before 07 a token is always in the path.
func (s *Session) Token() string {
	if !closed(s.setupc) {
		return ""
	}
	return s.peerSetup.Token
}

// Assume is false: all peers can announce.
func (s *Session) Assume(string) bool { return false }

// takeGoaway handles the peer's GOAWAY. A second one ends the session.
func (s *Session) takeGoaway(q *request) error {
	m, err := lite.DecodeGoaway(q.body, s.v)
	q.reject(moq.ErrCancelled)
	if err != nil {
		s.peer.Log.Debug("malformed goaway", "err", err)
		return nil
	}
	if !s.peer.GoesAway(m.URI, 0) {
		return peering.Violated("second goaway")
	}
	return nil
}

// Goaway asks the peer to leave, and to connect to uri if that is not empty (at most 8192 bytes).
// From then on new requests of the peer fail; running ones continue. Versions up to 03 have no such
// message. Only the first call has an effect.
func (s *Session) Goaway(ctx context.Context, uri string) error {
	if !s.peer.Leaving.CompareAndSwap(false, true) || !s.v.HasGoaway() {
		return nil
	}
	stream, err := s.peer.Conn.OpenStream(ctx)
	if err != nil {
		return fmt.Errorf("open goaway stream: %w", err)
	}
	defer context.AfterFunc(ctx, func() { stream.Reset(core.StreamCancelled) })()
	stream.SetPriority(peering.ControlUrgency)
	b := lite.Goaway{URI: uri}.Append(lite.StreamGoaway.Append(nil, s.v), s.v)
	if err := s.send(stream, core.ClassGoaway, b); err != nil {
		return fmt.Errorf("send goaway: %w", err)
	}
	closeAfterMessage(stream)
	return nil
}
