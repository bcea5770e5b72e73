package transport

import (
	"errors"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// granting is implemented by the connections of the quic-go that build/quic makes.
type granting interface {
	GrantStreams(n uint64)
	UniStreamCredit() uint64
}

// GrantStreams lets the peer have n streams of each kind open, if it may have fewer so far. With unmodified quic-go, the
// limits of the handshake stay.
func (o *openStreams) GrantStreams(n int) {
	if c, ok := any(o.c).(granting); ok {
		c.GrantStreams(uint64(n))
	}
}

// UniStreamCredit returns how many more unidirectional streams the peer allows now. Unmodified quic-go does not tell.
func (o *openStreams) UniStreamCredit() (n uint64, known bool) {
	if c, ok := any(o.c).(granting); ok {
		return c.UniStreamCredit(), true
	}
	return 0, false
}

// TryOpenStream is OpenStream, but returns core.ErrNoCredit instead of waiting.
func (c *quicConn) TryOpenStream() (core.Stream, error) {
	s, err := tryOpen(c.c)
	if err != nil {
		return nil, err
	}
	return bidiStream{s, c.codes}, nil
}

// TryOpenStream is OpenStream, but returns core.ErrNoCredit instead of waiting.
func (w *wtConn) TryOpenStream() (core.Stream, error) {
	s, err := tryOpen(w.c)
	if err != nil {
		return nil, err
	}
	return w.begin(s)
}

func tryOpen(c *quic.Conn) (*quic.Stream, error) {
	s, err := c.OpenStream()
	if _, full := errors.AsType[*quic.StreamLimitReachedError](err); full {
		return nil, core.ErrNoCredit
	}
	return s, closeError(err)
}
