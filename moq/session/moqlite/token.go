package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// These numbers belong to our extension for renewing a token; docs/reference/protocols.md has its format. A client opens
// the stream only if the relay's SETUP has the parameter.
const (
	paramRenewal                 = 0x6d6d01
	streamToken  lite.BidiStream = 0x2d71
)

// maxRefusal is the length of the longest reason in a tokenAnswer, in bytes.
const maxRefusal = 1024

// tokenAnswer is the relay's only message on a token stream.
type tokenAnswer struct {
	refusal string        // "" = the token is accepted
	expires time.Duration // until the session is closed, in whole milliseconds; 0 = never, or unknown
}

func (m tokenAnswer) append(b []byte, enc wire.Encoding) []byte {
	start := len(b)
	b = enc.AppendString(b, wire.CutText(m.refusal, maxRefusal))
	b = enc.AppendVarint(b, uint64(m.expires.Milliseconds()))
	return enc.PrefixLength(b, start)
}

// decodeTokenAnswer ignores further bytes, which later versions may add.
func decodeTokenAnswer(body []byte, enc wire.Encoding) (m tokenAnswer, err error) {
	r := wire.NewReader(enc, body)
	m.refusal = r.String(maxRefusal)
	m.expires = time.Duration(min(r.Varint(), math.MaxInt64/uint64(time.Millisecond))) * time.Millisecond
	return m, r.Err()
}

// serveToken answers a token stream.
func (s *Session) serveToken(ctx context.Context, q *request) {
	r := wire.NewReader(s.v.Encoding(), q.body)
	token := r.String(renewal.MaxToken)
	if err := r.Close(); err != nil {
		s.refuse(q, err)
		return
	}
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	var answer tokenAnswer
	err := s.peer.Present(ctx, renewal.Presentation{Tokens: []string{token}})
	if refusal, ok := errors.AsType[*renewal.Refusal](err); ok {
		answer.refusal = refusal.Error()
	} else if err != nil {
		q.reject(err)
		return
	}
	answer.expires = s.peer.Expires()
	if s.send(q, q.class, answer.append(nil, s.v.Encoding())) == nil {
		closeAfterMessage(q)
	}
}

// presentToken is a [renewal.Present].
func (s *Session) presentToken(ctx context.Context, token string) (left time.Duration, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Config.Limits.Request, moq.ErrTimeout)
	defer cancel()
	if _, err := s.PeerSetup(ctx); err != nil {
		return 0, err
	}
	if !s.peerExtensions.renews && s.v < lite.V07 {
		return 0, renewal.ErrUnsupported
	}
	stream, err := s.peer.Conn.OpenStream(ctx)
	if err != nil {
		return 0, fmt.Errorf("open token stream: %w", err)
	}
	stream.SetPriority(peering.ControlUrgency)
	defer context.AfterFunc(ctx, func() { cancelStream(stream) })()
	if s.v >= lite.V07 {
		if left, err = s.exchangeToken07(stream, token); err != nil {
			cancelStream(stream)
		}
		return left, err
	}
	defer cancelStream(stream)
	answer, err := s.exchangeToken(stream, token)
	if err == nil && answer.refusal != "" {
		return 0, refusalOf(answer.refusal)
	}
	return answer.expires, err
}

// refusalOf reads the text of a [renewal.Refusal].
func refusalOf(text string) error {
	code, _, _ := strings.Cut(text, ":")
	return &renewal.Refusal{Code: code}
}

func (s *Session) exchangeToken(stream core.Stream, token string) (tokenAnswer, error) {
	enc := s.v.Encoding()
	b := streamToken.Append(nil, s.v)
	b = enc.PrefixLength(enc.AppendString(b, token), len(b))
	if err := s.send(stream, core.ClassSession, b); err != nil {
		return tokenAnswer{}, fmt.Errorf("send token: %w", err)
	}
	body, err := lite.ReadBody(bufio.NewReaderSize(stream, 128), s.v, nil)
	if err != nil {
		return tokenAnswer{}, fmt.Errorf("read the answer to a token: %w", err)
	}
	return decodeTokenAnswer(body, enc)
}
