package session

import (
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
)

// Session is a moq-lite session.
//
// Deprecated: use [Engine], or package moqlite.
type Session = moqlite.Session

// Deprecated: only the implementations of the protocols need these.
type (
	Delivery   = egress.Delivery
	Dialect    = egress.Dialect
	Sender     = egress.Sender
	Standing   = egress.Standing
	Subscriber = egress.Subscriber
)

// Deprecated: use [Open].
var (
	Establish = peering.Establish
	Handshake = moqlite.Handshake
	NewSender = egress.NewSender
	Ready     = peering.Ready
)

// LimitNames are names of limits, by Limit.
//
// Deprecated: it lacks those that came later. Use [Limit.String].
var LimitNames = [6]string{"requests", "opening", "subscriptions_per_session", "announce_requests", "announcements_per_session", "subscriptions"}
