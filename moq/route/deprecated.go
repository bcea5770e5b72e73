// Package route keeps the names by which programs know the routing table.
package route

import (
	"github.com/moqmesh/moqmesh/internal/route"
)

// The types of the routing table.
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
type (
	Bill       = route.Bill
	Candidate  = route.Candidate
	Cause      = route.Cause
	Change     = route.Change
	Choice     = route.Choice
	Config     = route.Config
	CostKind   = route.CostKind
	Health     = route.Health
	Link       = route.Link
	Metrics    = route.Metrics
	Peer       = route.Peer
	Price      = route.Price
	Protection = route.Protection
	Reader     = route.Reader
	Reason     = route.Reason
	Route      = route.Route
	State      = route.State
	Table      = route.Table
)

// The constants of the routing table.
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
const (
	CauseBetter      = route.CauseBetter
	CauseDown        = route.CauseDown
	CauseFull        = route.CauseFull
	CauseLeaving     = route.CauseLeaving
	CauseLoop        = route.CauseLoop
	CauseLost        = route.CauseLost
	CausePublisher   = route.CausePublisher
	CauseSlow        = route.CauseSlow
	CauseSuspect     = route.CauseSuspect
	CauseUnanswered  = route.CauseUnanswered
	Causes           = route.Causes
	Cheaper          = route.Cheaper
	CostNone         = route.CostNone
	CostOne          = route.CostOne
	CostTwo          = route.CostTwo
	Down             = route.Down
	Dwelling         = route.Dwelling
	Guarded          = route.Guarded
	Healthy          = route.Healthy
	Held             = route.Held
	Here             = route.Here
	Hidden           = route.Hidden
	Identified       = route.Identified
	Instead          = route.Instead
	Leaving          = route.Leaving
	Lingering        = route.Lingering
	Local            = route.Local
	Looped           = route.Looped
	MaxCost          = route.MaxCost
	Newest           = route.Newest
	NoOtherRoute     = route.NoOtherRoute
	NoViewers        = route.NoViewers
	Only             = route.Only
	Present          = route.Present
	Protected        = route.Protected
	PublishedHere    = route.PublishedHere
	PublisherPrice   = route.PublisherPrice
	Quarantined      = route.Quarantined
	RouteSuspect     = route.RouteSuspect
	Second           = route.Second
	Serving          = route.Serving
	SharedRelay      = route.SharedRelay
	Shorter          = route.Shorter
	Silent           = route.Silent
	Slow             = route.Slow
	Standby          = route.Standby
	SurchargeDown    = route.SurchargeDown
	SurchargeFull    = route.SurchargeFull
	SurchargeSuspect = route.SurchargeSuspect
	Suspect          = route.Suspect
	Tie              = route.Tie
	TooLong          = route.TooLong
	Unprotected      = route.Unprotected
	Unsettled        = route.Unsettled
	Unusable         = route.Unusable
)

// The variables of the routing table.
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
var (
	ErrLoop    = route.ErrLoop
	ErrNoLink  = route.ErrNoLink
	ErrTooLong = route.ErrTooLong
)

// New is [route.New].
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
func New(cfg Config) *Table { return route.New(cfg) }

// Own is [route.Own].
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
func Own(n uint64) Peer { return route.Own(n) }

// PriceOf is [route.PriceOf].
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
func PriceOf(c uint64) Price { return route.PriceOf(c) }
