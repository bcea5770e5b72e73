package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// On moq-lite-07 a session's rights are the union of the grants on its auth streams. Ours has one token at a time, so all streams
// are told the same grant, and a token stays in force when its stream closes.

// authStreams are the open auth streams of a session.
type authStreams struct {
	mu     sync.Mutex
	theirs map[*request]struct{} // that have been granted something
	ours   core.Stream           // with our last token that was accepted; nil = none
}

// serveAuth answers AUTH, and keeps the stream until the peer closes it.
func (s *Session) serveAuth(ctx context.Context, q *request) error {
	m, err := lite07.DecodeAuth(q.body)
	if err != nil {
		return peering.Violated("%w", err)
	}
	if refusal := s.decideAuth(ctx, m.Token); refusal != nil {
		_ = s.send(q, q.class, refusal.Append(nil)) // if the peer has stopped the stream, it does not want the answer
		closeAfterMessage(q)
		awaitFIN(q, q.r)
		return nil
	}
	s.grant(q, m.Token != "")
	_, err = q.r.ReadByte()
	s.auth.mu.Lock()
	delete(s.auth.theirs, q)
	s.auth.mu.Unlock()
	switch {
	case err == nil:
		return peering.Violated("second message on an auth stream")
	case errors.Is(err, io.EOF):
		closeAfterMessage(q)
	default:
		q.reject(moq.ErrCancelled)
	}
	return nil
}

// These refusals are those of package token.
const codeExpired, codeMalformed = "token-expired", "token-malformed"

// authCodes has the codes for refusals other than UNAUTHORIZED.
var authCodes = map[string]lite07.AuthCode{
	codeExpired: lite07.AuthExpired, codeMalformed: lite07.AuthMalformed,
	renewal.CodeTooOften: lite07.AuthTooMany, renewal.CodeUnsupported: lite07.AuthNotSupported,
}

// decideAuth makes a token the session's, or returns why not.
func (s *Session) decideAuth(ctx context.Context, token string) *lite07.AuthError {
	var err error
	switch {
	case token == "":
	case s.peer.Config.Authority == nil:
		return &lite07.AuthError{Code: lite07.AuthNotSupported}
	case len(token) > renewal.MaxToken:
		err = &renewal.Refusal{Code: codeMalformed}
	default:
		err = s.peer.Present(ctx, renewal.Presentation{Tokens: []string{token}})
	}
	if err == nil {
		return nil
	}
	refusal, ok := errors.AsType[*renewal.Refusal](err)
	if !ok {
		return &lite07.AuthError{Code: lite07.AuthCode(core.CodeInternal), Reason: "the token could not be verified"}
	}
	code, special := authCodes[refusal.Code]
	if !special {
		code = lite07.AuthUnauthorized
	}
	return &lite07.AuthError{Code: code, Reason: refusal.Error()}
}

// grant sends the session's grant on a new stream and, if it has changed, on the others.
func (s *Session) grant(q *request, changed bool) {
	s.auth.mu.Lock()
	defer s.auth.mu.Unlock()
	if s.auth.theirs == nil {
		s.auth.theirs = make(map[*request]struct{})
	}
	s.auth.theirs[q] = struct{}{}
	b := s.scope().Append(nil)
	for stream := range s.auth.theirs {
		if stream != q && !changed {
			continue
		}
		if s.peer.CountSent(core.ClassSession, len(b)); stream.TryWrite(b) != nil {
			stream.reject(moq.ErrCancelled) // the peer then drops this grant, and has the other streams'
		}
	}
}

// scope returns prefixes that cover what the peer may do. They can cover more, since 07 has no exact paths or wildcards.
func (s *Session) scope() lite07.AuthOK {
	m := lite07.AuthOK{Publish: []string{""}, Subscribe: []string{""}, Expires: s.peer.Expires()}
	if authority := s.peer.Config.Authority; authority != nil {
		publish, subscribe := authority.Patterns()
		m.Publish, m.Subscribe = prefixesOf(publish), prefixesOf(subscribe)
	}
	if s.peer.Access.NoPublish {
		m.Publish = nil
	}
	if s.peer.Access.NoSubscribe {
		m.Subscribe = nil
	}
	return m
}

// prefixesOf returns the segments of each pattern before its first wildcard.
func prefixesOf(patterns []string) (prefixes []string) {
	size := 0
	for _, pattern := range patterns {
		if before, _, wild := strings.Cut(pattern, "*"); wild {
			pattern = before[:max(strings.LastIndex(before, "/"), 0)]
		}
		if size += len(pattern) + 2; pattern == "" || !lite07.ValidPath(pattern) || size > lite07.MaxBody/4 {
			return []string{""}
		}
		prefixes = append(prefixes, pattern)
	}
	return prefixes
}

// exchangeToken07 presents a token on a stream, which stays open until another has been accepted.
func (s *Session) exchangeToken07(stream core.Stream, token string) (left time.Duration, err error) {
	if err := s.send(stream, core.ClassSession, lite07.Auth{Token: token}.Append(lite07.StreamAuth.Append(nil, s.v))); err != nil {
		return 0, fmt.Errorf("send token: %w", err)
	}
	m, err := lite07.ReadAuthAnswer(bufio.NewReaderSize(stream, 128))
	if err != nil {
		return 0, fmt.Errorf("read the answer to a token: %w", err)
	}
	if refusal, refused := m.(lite07.AuthError); refused {
		if refusal.Code == lite07.AuthNotSupported && !strings.HasPrefix(refusal.Reason, renewal.CodeUnsupported) {
			return 0, renewal.ErrUnsupported
		}
		return 0, refusalOf(refusal.Reason)
	}
	s.auth.mu.Lock()
	defer s.auth.mu.Unlock()
	if s.auth.ours != nil {
		cancelStream(s.auth.ours)
	}
	s.auth.ours = stream
	granted, _ := m.(lite07.AuthOK)
	return granted.Expires, nil
}
