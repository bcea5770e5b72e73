package transport

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// quicConn implements core.Conn for raw QUIC.
type quicConn struct {
	*openStreams
	holder
	c         *quic.Conn
	ctx       context.Context
	datagrams *datagramSender
	codes     streamCodes
}

func newQUICConn(c *quic.Conn) *quicConn {
	return &quicConn{
		openStreams: newOpenStreams(c), c: c, ctx: closeContext(c.Context()), datagrams: newDatagramSender(c, c, 0),
		codes: codesOf(c.ConnectionState().TLS.NegotiatedProtocol), holder: newHolder(c),
	}
}

// closeContext returns a context that ends with ctx, with the cause translated for sessions.
func closeContext(ctx context.Context) context.Context {
	out, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() { cancel(connEnd(context.Cause(ctx))) })
	return out
}

// connEnd translates the reason why a connection ended.
func connEnd(cause error) error {
	var (
		err    = closeError(cause)
		closed *core.CloseError
		lost   *core.LostError
	)
	switch {
	case errors.As(err, &closed):
		return closed
	case errors.As(err, &lost):
		return lost
	}
	return &core.LostError{Err: err}
}

// closeError translates errors that mean the end of the connection, and returns others unchanged.
func closeError(err error) error {
	if err == nil { // before the variables are allocated
		return nil
	}
	var (
		app       *quic.ApplicationError
		idle      *quic.IdleTimeoutError
		broken    *quic.TransportError
		reset     *quic.StatelessResetError
		handshake *quic.HandshakeTimeoutError
	)
	switch {
	case errors.As(err, &app):
		return &core.CloseError{Code: core.SessionCode(app.ErrorCode), Reason: app.ErrorMessage, Remote: app.Remote}
	case errors.As(err, &idle):
		return &core.LostError{Idle: true, Err: err}
	case errors.As(err, &broken), errors.As(err, &reset), errors.As(err, &handshake), errors.Is(err, quic.ErrTransportClosed):
		return &core.LostError{Err: err}
	}
	return err
}

func (c *quicConn) OpenStream(ctx context.Context) (core.Stream, error) {
	s, err := c.c.OpenStreamSync(ctx)
	if err != nil {
		return nil, closeError(err)
	}
	return bidiStream{s, c.codes}, nil
}

func (c *quicConn) OpenUniStream() (core.SendStream, error) {
	s, err := openUni(c.c)
	if err != nil {
		return nil, err
	}
	return &sendStream{s: s, codes: c.codes}, nil
}

func openUni(c *quic.Conn) (*quic.SendStream, error) {
	s, err := c.OpenUniStream()
	if _, full := errors.AsType[*quic.StreamLimitReachedError](err); full {
		return nil, core.ErrNoCredit
	}
	return s, closeError(err)
}

func (c *quicConn) AcceptStream(ctx context.Context) (core.Stream, error) {
	s, err := c.acceptBidi(ctx)
	if err != nil {
		return nil, closeError(err)
	}
	return bidiStream{s, c.codes}, nil
}

func (c *quicConn) AcceptUniStream(ctx context.Context) (core.ReceiveStream, error) {
	s, err := c.acceptUni(ctx)
	if err != nil {
		return nil, closeError(err)
	}
	return receiveStream{s, c.codes}, nil
}

func (c *quicConn) SendDatagram(p []byte) error { return c.datagrams.send(p) }

func (c *quicConn) ReceiveDatagram(ctx context.Context) ([]byte, error) {
	b, err := c.c.ReceiveDatagram(ctx)
	return b, closeError(err)
}

// maxCloseReason is the longest close reason in bytes. QUIC sends it in one packet and omits a
// longer one; WebTransport allows no more.
const maxCloseReason = 1024

func (c *quicConn) Close(code core.SessionCode, reason string) {
	c.c.CloseWithError(quic.ApplicationErrorCode(code), wire.CutText(reason, maxCloseReason))
}

func (c *quicConn) Context() context.Context { return c.ctx }
func (c *quicConn) LocalAddr() net.Addr      { return c.c.LocalAddr() }
func (c *quicConn) RemoteAddr() net.Addr     { return c.c.RemoteAddr() }
func (c *quicConn) Stats() core.Stats        { return quicStats(c.c) }

func quicStats(c *quic.Conn) core.Stats {
	q := c.ConnectionStats()
	gaps, counted := missed(c, q.PacketsReceived)
	rate, phase := congestionState(c, int(q.CongestionWindow), q.SmoothedRTT)
	return core.Stats{
		RTT: q.SmoothedRTT, MinRTT: q.MinRTT, SendRate: rate, CongestionPhase: phase,
		BytesSent: q.BytesSent, BytesLost: q.BytesLost, BytesReceived: q.BytesReceived,
		PacketsSent: q.PacketsSent, PacketsLost: q.PacketsLost, PacketsReceived: q.PacketsReceived,
		PacketsMissed: gaps, CountsMissed: counted, Acked: acked(c),
	}
}

// flushTime is how long a closed connection remains to send the last data.
const flushTime = time.Second

// readTime is how long a browser can take to read why its session was closed. It closes the
// connection itself after that.
const readTime = 5 * time.Second
