package ietf

import (
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// checkParams refuses parameters that a request must not have, from 17 on. In earlier drafts they
// are ignored.
func (s *Session) checkParams(m moqt.Message) error {
	if s.v < moqt.Draft17 {
		return nil
	}
	var wrong bool
	switch m := m.(type) {
	case moqt.Subscribe:
		m.Params = s.withoutRelay(m.Params)
		wrong = hasTrackParams(m.Params) || hasRouteParams(m.Params) || m.Params.FillTimeout.OK || m.Params.Hidden
	case moqt.TrackStatus:
		wrong = hasTrackParams(m.Params) || hasRouteParams(m.Params) || m.Params.FillTimeout.OK || m.Params.Hidden
	case moqt.Fetch:
		m.Params = s.withoutRelay(m.Params)
		wrong = hasTrackParams(m.Params) || hasRouteParams(m.Params) || hasSubscriptionParams(m.Params) || m.Params.Hidden
	case moqt.SubscribeNamespace: // another extension uses the number of one of ours here
		wrong = hasTrackParams(m.Params) || m.Params.HopPath != nil || m.Params.Filter.OK || m.Params.Fill != nil || m.Params.NewGroup.OK
	case moqt.Publish:
		wrong = hasRouteParams(m.Params) || m.Params.Fill != nil || m.Params.Hidden
	}
	if wrong {
		return peering.Violated("%T with a parameter of other messages", m)
	}
	return nil
}

// withoutRelay removes a relayPath.
func (s *Session) withoutRelay(p moqt.Params) moqt.Params {
	if s.namesRelay(p) {
		p.HopPath = nil
	}
	return p
}

// hasTrackParams reports whether there are parameters that describe a track.
func hasTrackParams(p moqt.Params) bool { return p.Expires.OK || p.Largest.OK }

// hasRouteParams reports whether there are parameters of advertisements.
func hasRouteParams(p moqt.Params) bool {
	return p.HopPath != nil || p.RouteCost.OK || p.RouteMetrics != nil || p.Prefix.OK
}

// hasSubscriptionParams reports whether there are parameters of subscriptions.
func hasSubscriptionParams(p moqt.Params) bool {
	return p.Forward.OK || p.Fill != nil || p.NewGroup.OK || p.RendezvousTimeout.OK
}

// Token returns the first token in the peer's SETUP of the type that is a JWT; "" = none.
func (s *Session) Token() string {
	for _, t := range s.peerSetup.Tokens {
		if t.Type == 0 && len(t.Value) > 0 {
			return string(t.Value)
		}
	}
	return ""
}

// checkSetupTokens refuses aliases, since none are registered. A token to be registered is used but
// not stored, because we have not declared a cache.
func checkSetupTokens(ts []moqt.Token) error {
	for _, t := range ts {
		if t.Action == moqt.TokenDelete || t.Action == moqt.TokenUseAlias {
			return unknownToken(t)
		}
	}
	return nil
}

// checkTokens is the same for requests, where a token to be registered must fit into the cache.
func checkTokens(ts []moqt.Token) error {
	for _, t := range ts {
		switch t.Action {
		case moqt.TokenDelete, moqt.TokenUseAlias:
			return unknownToken(t)
		case moqt.TokenRegister:
			return violation(moqt.CloseAuthTokenCacheOverflow, "no room for token %d", t.Alias)
		}
	}
	return nil
}

func unknownToken(t moqt.Token) error {
	return violation(moqt.CloseUnknownAuthTokenAlias, "token %d is unknown", t.Alias)
}

// tokensOf returns the tokens of a request.
func tokensOf(m moqt.Message) []moqt.Token {
	switch m := m.(type) {
	case moqt.Subscribe:
		return m.Params.Tokens
	case moqt.Fetch:
		return m.Params.Tokens
	case moqt.Publish:
		return m.Params.Tokens
	case moqt.PublishNamespace:
		return m.Tokens
	case moqt.SubscribeNamespace:
		return m.Params.Tokens
	case moqt.SubscribeTracks:
		return m.Params.Tokens
	case moqt.TrackStatus:
		return m.Params.Tokens
	case moqt.RequestUpdate:
		return m.Params.Tokens
	}
	return nil
}
