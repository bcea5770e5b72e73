package ietf

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// authorize presents the tokens of a new request, if it has any.
func (s *Session) authorize(ctx context.Context, m moqt.Message) error {
	tokens := tokensOf(m)
	if len(tokens) == 0 {
		return nil
	}
	return s.peer.Present(ctx, renewal.Presentation{Tokens: valuesOf(tokens), WithRequest: true, Needs: rightOf(m)})
}

// renew presents the tokens of an update, if it has any. If they are refused, it answers the update and returns why. The
// drafts then require the request to end ("Updating Subscriptions").
func (s *Session) renew(x exchange, m moqt.RequestUpdate) error {
	err := s.peer.Present(s.peer.Conn.Context(), renewal.Presentation{Tokens: valuesOf(m.Params.Tokens)})
	if err == nil {
		return nil
	}
	refusal := moqt.RequestError{RequestID: m.RequestID}
	refusal.Code, refusal.Reason = s.refusalOf(err)
	// The caller ends the request, whether or not this arrives.
	_ = x.send(refusal)
	if s.v == moqt.Draft14 { // it has neither an answer to updates nor a status for their failure
		return fmt.Errorf("%w: %s", errUnauthorized, refusal.Reason)
	}
	return fmt.Errorf("%w: %s", errUpdate, refusal.Reason)
}

func valuesOf(tokens []moqt.Token) (values []string) {
	for _, t := range tokens {
		values = append(values, string(t.Value))
	}
	return values
}

// rightOf returns the right that a request needs; nil if it names no broadcast.
func rightOf(m moqt.Message) *renewal.Right {
	var (
		ns      moqt.TrackNamespace
		publish bool
	)
	switch m := m.(type) {
	case moqt.Subscribe:
		ns = m.Track.Namespace
	case moqt.TrackStatus:
		ns = m.Track.Namespace
	case moqt.Fetch:
		if m.Kind != moqt.FetchStandalone {
			return nil
		}
		ns = m.Track.Namespace
	case moqt.Publish:
		ns, publish = m.Track.Namespace, true
	case moqt.PublishNamespace:
		ns, publish = m.Namespace, true
	default:
		return nil
	}
	path, err := ns.Path()
	if err != nil {
		return nil // the request is refused for its name
	}
	return &renewal.Right{Path: path, Publish: publish}
}

// tokenCodes has the request codes for refused tokens, except for UNAUTHORIZED.
var tokenCodes = map[string]moqt.RequestCode{
	"token-malformed":       moqt.MalformedAuthToken,
	"token-expired":         moqt.ExpiredAuthToken,
	"upstream":              moqt.InternalError,
	renewal.CodeTooOften:    moqt.ExcessiveLoad,
	renewal.CodeUnsupported: moqt.NotSupported,
}

// refusalOf is requestCode for errors that include refused tokens.
func (s *Session) refusalOf(err error) (moqt.RequestCode, string) {
	refusal, ok := errors.AsType[*renewal.Refusal](err)
	if !ok {
		return requestCode(err)
	}
	if code, ok := tokenCodes[refusal.Code]; ok && s.v > moqt.Draft14 { // on 14 not every request has these codes
		return code, refusal.Error()
	}
	return moqt.Unauthorized, refusal.Error()
}

// expires returns EXPIRES for a message that may have it from the given draft on. Peers that cannot update a request do
// not get it: it is of no use to them, and @moq/net fails on it on draft 14.
func (s *Session) expires(from moqt.Version) moqt.Optional[time.Duration] {
	if s.v < from || s.quirks().settled {
		return moqt.Optional[time.Duration]{}
	}
	left := s.peer.ExpiresWithJitter()
	return moqt.Optional[time.Duration]{V: left, OK: left > 0}
}

// updated returns the answer that accepts an update.
func (s *Session) updated(m moqt.RequestUpdate) moqt.RequestOK {
	return moqt.RequestOK{RequestID: m.RequestID, Params: moqt.Params{Expires: s.expires(moqt.Draft15)}}
}

// namespaceOK returns the answer that accepts a request about namespaces.
func (s *Session) namespaceOK(kind moqt.Request, x exchange) moqt.RequestOK {
	return moqt.RequestOK{For: kind, RequestID: x.id(), Params: moqt.Params{Expires: s.expires(moqt.Draft19)}}
}

// noteIgnored is called for a listed namespace that the peer may not publish. The peer does not learn of that, and lists
// it only once, so the session is closed if a new token allows it. Only the first such namespace is remembered.
func (s *Session) noteIgnored(ns moqt.TrackNamespace) {
	if path, err := ns.Path(); err == nil {
		s.firstIgnored.Do(func() { s.peer.Publishing(path) })
	}
}

// presentToken is a [renewal.Present]. A publisher may have no request of its own to update, so it opens one for a prefix
// that no broadcast has. That works only with our relays, which apply a token to the whole session.
func (s *Session) presentToken(ctx context.Context, token string) (left time.Duration, err error) {
	if s.v.HasControlStream() || s.peerSetup.Implementation != implementation {
		return 0, renewal.ErrUnsupported
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Config.Limits.Request, moq.ErrTimeout)
	defer cancel()
	x, err := s.requests.open(ctx, func(id uint64) moqt.Message {
		return moqt.SubscribeNamespace{RequestID: id, Prefix: moqt.TrackNamespace{".session"}, Wants: moqt.WantNamespaces}
	})
	if err != nil {
		return 0, err
	}
	defer x.cancel()
	defer context.AfterFunc(ctx, x.cancel)()
	if _, err := awaitOK(ctx, x); err != nil {
		return 0, err
	}
	if err := x.update(moqt.Params{Tokens: []moqt.Token{{Action: moqt.TokenUseValue, Value: []byte(token)}}}); err != nil {
		return 0, fmt.Errorf("send token: %w", err)
	}
	ok, err := awaitOK(ctx, x)
	if refused, is := errors.AsType[refusal](err); is {
		code, _, _ := strings.Cut(refused.Reason, ":")
		return 0, &renewal.Refusal{Code: code}
	}
	if err == nil && !ok.Params.Expires.OK { // relays up to 0.4.0 accept the update and ignore its token
		return 0, renewal.ErrUnsupported
	}
	return ok.Params.Expires.V, err
}

// awaitOK returns the next answer to a request for namespaces, and skips the namespaces.
func awaitOK(ctx context.Context, x exchange) (moqt.RequestOK, error) {
	for {
		m, err := x.receive(ctx)
		if err != nil {
			return moqt.RequestOK{}, err
		}
		switch m := m.(type) {
		case moqt.RequestOK:
			return m, nil
		case moqt.RequestError:
			return moqt.RequestOK{}, refusal{m}
		}
	}
}
