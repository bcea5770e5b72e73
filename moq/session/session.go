// Package session runs MoQ sessions over any [Conn]. [Open] starts one in the protocol that the
// transport negotiated: moq-lite (package moqlite) or MoQ Transport (package ietf). The caller then
// decides what the peer may do and calls [Engine.Run].
//
// Both sides of a session can publish and subscribe at the same time, as far as [Access] permits.
package session

import (
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/ietf"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Engine is a session, whichever protocol it speaks. Its methods are safe for concurrent use.
type Engine interface {
	// Run serves the session until either side closes it or ctx ends, and returns the reason: a
	// [CloseError] if there was a close code, otherwise a [LostError]. All goroutines of the
	// session have ended by then.
	Run(ctx context.Context, access Access) error
	// Close ends the session immediately.
	Close(code SessionCode, reason string)
	// Finish waits until all data of finished tracks has been sent, or until ctx ends, and then
	// closes the session without an error.
	Finish(ctx context.Context)
	// Goaway asks the peer to leave, and to connect to uri if that is not empty. From then on new
	// requests of the peer fail; running ones continue. Only the first call has an effect.
	Goaway(ctx context.Context, uri string) error
	// PeerSetup waits for the peer's SETUP and returns it.
	PeerSetup(ctx context.Context) (lite.Setup, error)
	// Token is the token in the peer's SETUP; "" if there is none. It may have one in the path,
	// too.
	Token() string
	// Protocol names the protocol and its version, such as "moq-lite-05".
	Protocol() string
	// Conn is the underlying connection.
	Conn() Conn
	// Idle reports whether neither side has a subscription and no answer is pending. Announcements
	// do not count.
	Idle() bool
	// Offers is the number of broadcasts that the peer publishes.
	Offers() int
	// Source pulls a path of the peer, whether it is announced or not. The path is as the peer
	// names it.
	Source(path string) moq.Source
	// Assume treats a path as announced, for peers that cannot announce; false if this one can.
	Assume(path string) bool
	// Queued estimates how many bytes are waiting in the transport.
	Queued() int64
	// SetLinkCost changes our price for pulling from the peer. If it is absent, the peer's own
	// price applies, or 1.
	SetLinkCost(cost lite.Optional)
}

// Prober is an [Engine] whose protocol lets it ask the peer about the path, as moq-lite does.
type Prober interface {
	// Probe passes on what the peer measures of the path towards us, until it stops reporting or
	// the session ends, and returns why.
	Probe(report func(lite.Probe)) error
}

// Open starts a session in the protocol that the ALPN names. If that is "moql" or empty, the SETUP
// selects one of the offered versions. Open sets cfg.Version and cfg.Legacy. It closes conn if it
// fails.
func Open(ctx context.Context, conn Conn, alpn string, offered protocol.Versions, cfg Config) (Engine, error) {
	cfg.Legacy = offered.Legacy()
	if protocol.LeftToSetup(alpn) && cfg.Server && slices.Contains(offered.Moqt, moqt.Draft14) {
		var wants14 bool
		if conn, wants14 = peek(ctx, conn, cfg); wants14 {
			alpn = moqt.Draft14.ALPN()
		}
	}
	for v := moqt.Draft14; v <= moqt.Draft22; v++ {
		if v.ALPN() == alpn {
			return engine(ietf.Handshake(ctx, conn, v, cfg))
		}
	}
	v, err := protocol.VersionOf(alpn)
	if err != nil {
		conn.Close(CodeVersion, "")
		return nil, err
	}
	cfg.Version = v
	return engine(moqlite.Handshake(ctx, conn, cfg))
}

// engine prevents a nil session from becoming a non-nil interface.
func engine[S Engine](s S, err error) (Engine, error) {
	if err != nil {
		return nil, err
	}
	return s, nil
}
