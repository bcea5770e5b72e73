// Package route keeps the names by which programs knew the routing table.
//
// Deprecated: routing is internal to the relay, and package moq returns its results.
package route

import "github.com/moqmesh/moqmesh/internal/route"

type (
	Candidate = route.Candidate
	Change    = route.Change
	Choice    = route.Choice
	Config    = route.Config
	CostKind  = route.CostKind
	Link      = route.Link
	Peer      = route.Peer
	Price     = route.Price
	Reader    = route.Reader
	Reason    = route.Reason
	Route     = route.Route
	State     = route.State
	Table     = route.Table
)

const (
	Cheaper     = route.Cheaper
	CostNone    = route.CostNone
	CostOne     = route.CostOne
	CostTwo     = route.CostTwo
	Dwelling    = route.Dwelling
	Guarded     = route.Guarded
	Held        = route.Held
	Here        = route.Here
	Hidden      = route.Hidden
	Identified  = route.Identified
	Instead     = route.Instead
	Leaving     = route.Leaving
	Lingering   = route.Lingering
	Local       = route.Local
	Looped      = route.Looped
	MaxCost     = route.MaxCost
	Newest      = route.Newest
	Only        = route.Only
	Present     = route.Present
	Quarantined = route.Quarantined
	Serving     = route.Serving
	Shorter     = route.Shorter
	Silent      = route.Silent
	Standby     = route.Standby
	Tie         = route.Tie
	TooLong     = route.TooLong
	Unusable    = route.Unusable
)

var (
	ErrLoop    = route.ErrLoop
	ErrNoLink  = route.ErrNoLink
	ErrTooLong = route.ErrTooLong

	New     = route.New
	Own     = route.Own
	PriceOf = route.PriceOf
)
