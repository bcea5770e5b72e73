package core

import (
	"log/slog"
	"math/rand/v2"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Config configures our side of a session. It must not change after it has been passed on.
type Config struct {
	// Server: the peer connected to us.
	Server bool
	// Located: the transport already told the server the requested path, as WebTransport does. A
	// SETUP of MoQ Transport must not repeat it.
	Located bool
	// Version is what the transport negotiated. Zero: it was "moql", and the SETUP selects one of
	// Legacy.
	Version lite.Version
	// Legacy are the versions for that, best first; nil means 02, 01.
	Legacy []lite.Version
	// Setup is what we send in our SETUP.
	Setup lite.Setup
	// Tracks offers other relays to route by track, and to pass on the errors of publishers. Ranges offers to answer
	// requests for a range of objects. On moq-lite both need Setup.Objects.
	Tracks, Ranges bool
	// RequiredPath is a path that a client has come to publish; nil = it names none. From moq-lite-05 on, a moqmesh relay
	// closes the session as unauthorized if the grant does not allow it.
	RequiredPath *string
	// AssignedID identifies the peer if its protocol has no hop ids. It must be unique in this
	// process; 0 chooses one at random.
	AssignedID uint64
	// LinkCost is our price for pulling from the peer. If it is absent, the peer's own price
	// applies, or 1.
	LinkCost lite.Optional
	// Capacity is how much we can pull from the peer, in bit/s; 0 = no limit.
	Capacity uint64
	// Upstream: the peer gets only what is published here, and nothing that other relays forward.
	Upstream bool
	// Limits limit the resources that the peer can use.
	Limits Limits
	// IsLink, if not nil, is called when the session begins to run, and reports whether the peer is a trusted relay. That is
	// granted the streams that its limits need, whatever the transport was configured to allow, and gets no more subscriptions
	// than it allows streams for their groups.
	IsLink func() bool
	// Log is for this session; nil discards everything.
	Log *slog.Logger
	// Counters can be shared by sessions; nil counts nothing.
	Counters *Counters
	// Delivered, if not nil, is kept up to date for this session alone.
	Delivered *evidence.Delivered
	// Subscriptions, if not nil, has to agree to each subscription of the peer, in addition to the limits. Give is called
	// when one has ended. Neither method may block.
	Subscriptions interface {
		Take() bool
		Give()
	}
	// OnJoin is called when the session has joined the origin, before the peer's first announcement. It can be nil.
	OnJoin func(*moq.Neighbour)
	// OnGoaway is called when the peer sends GOAWAY; it can be nil and must not block.
	OnGoaway func(uri string)
	// OnPayload is called when payload of a broadcast arrives in moq-lite, with the peer's path for it. It can be nil,
	// is called concurrently and must not block.
	OnPayload func(broadcast string, bytes int)
	// OnSent is the same for payload that is sent.
	OnSent func(broadcast string, bytes int)
	// OnAnnounce is called after an announcement to the peer was counted. A moq-lite server asks for announcements only
	// once it has accepted the session. It can be nil, and must not block.
	OnAnnounce func()
	// Authority decides about the tokens that a client presents during the session. A relay sets it; with nil, renewal is
	// not offered, and tokens in requests have no effect.
	Authority renewal.Authority
	// OnOpen is called at the end of a client's handshake, with the function that presents a new token in this session. It
	// can be nil.
	OnOpen func(renewal.Present)
}

// WithDefaults replaces zero fields by their defaults.
func (c Config) WithDefaults() Config {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Counters == nil {
		c.Counters = new(Counters)
	}
	if c.AssignedID == 0 {
		c.AssignedID = RandomID()
	}
	if c.Legacy == nil {
		c.Legacy = []lite.Version{lite.V02, lite.V01}
	}
	c.Limits = c.Limits.WithDefaults()
	return c
}

// RandomID returns a hop id below 2^53, which all peers can read.
func RandomID() uint64 { return 1 + rand.Uint64N(1<<53-1) }
