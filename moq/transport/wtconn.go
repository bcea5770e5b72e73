package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"github.com/quic-go/quic-go/quicvarint"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Numbers from WebTransport over HTTP/3.
const (
	bidiStreamType = 0x41
	uniStreamType  = 0x54
	closeSession   = 0x2843 // capsule type
	maxCapsule     = 64 << 10
)

// wtConn implements core.Conn for a WebTransport session, on clients and servers. Each connection
// has only one. It uses quic-go's HTTP/3 directly: webtransport-go has neither priorities nor
// non-blocking writes, its client requires an extension that the Rust relay lacks, and its server
// keeps all streams that a peer leaves half open. We do not enable WebTransport's own flow control,
// so a stream is a QUIC stream with a short header.
type wtConn struct {
	*h3Streams
	holder
	c         *quic.Conn
	request   connectStream
	id        uint64                    // session id: the stream id of the request
	linger    time.Duration             // how long the connection stays open after we close the session
	settle    time.Duration             // see settleTime; 0 on clients
	settled   atomic.Pointer[time.Time] // when that is over; nil before the peer's first stream
	ctx       context.Context
	end       context.CancelCauseFunc
	datagrams *datagramSender
	once      sync.Once
	closing   atomic.Bool // Close has begun
}

// connectStream is the stream of an accepted CONNECT request.
type connectStream interface {
	io.ReadWriteCloser
	SetWriteDeadline(t time.Time) error
	SendDatagram(p []byte) error
	ReceiveDatagram(ctx context.Context) ([]byte, error)
}

// newWTConn starts a session on an accepted request.
func newWTConn(c *quic.Conn, streams *h3Streams, request connectStream, id quic.StreamID, linger time.Duration) *wtConn {
	w := &wtConn{h3Streams: streams, holder: newHolder(c), c: c, request: request, id: uint64(id), linger: linger}
	w.ctx, w.end = context.WithCancelCause(context.WithoutCancel(c.Context()))
	context.AfterFunc(c.Context(), func() { w.endUnlessClosing(context.Cause(c.Context())) })
	quarterStreamID := w.id / 4 // begins each HTTP datagram (RFC 9297 §2.1)
	w.datagrams = newDatagramSender(requestDatagrams{w}, c, quicvarint.Len(quarterStreamID))
	go w.readCapsules()
	return w
}

// endUnlessClosing ends the session because the peer has, or the connection is gone. If we are closing it, that is the
// reason: the peer's answer to our capsule may come before Close has returned.
func (w *wtConn) endUnlessClosing(err error) {
	if !w.closing.Load() {
		w.end(connEnd(err))
	}
}

// readCapsules waits until the peer closes the session or the connection ends.
func (w *wtConn) readCapsules() {
	err := w.readClose()
	if w.ctx.Err() != nil {
		return // we closed it; Close does the rest
	}
	w.endUnlessClosing(err)
	w.c.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "")
}

func (w *wtConn) readClose() error {
	r := quicvarint.NewReader(w.request)
	for {
		kind, err := quicvarint.Read(r)
		if err == io.EOF {
			return &core.CloseError{Remote: true} // the same as code 0
		}
		if err != nil {
			return fmt.Errorf("session stream: %w", mappedCodes.error(err))
		}
		n, err := quicvarint.Read(r)
		if err != nil || n > maxCapsule {
			return errors.New("session stream: malformed capsule")
		}
		body := make([]byte, n)
		if _, err := io.ReadFull(r, body); err != nil {
			return fmt.Errorf("session stream: %w", err)
		}
		if kind == closeSession && n >= 4 {
			code := binary.BigEndian.Uint32(body)
			return &core.CloseError{Code: core.SessionCode(code), Reason: string(body[4:]), Remote: true}
		}
	}
}

func (w *wtConn) OpenStream(ctx context.Context) (core.Stream, error) {
	s, err := w.c.OpenStreamSync(ctx)
	if err != nil {
		return nil, closeError(err)
	}
	return w.begin(s)
}

// begin assigns a new stream to the session.
func (w *wtConn) begin(s *quic.Stream) (core.Stream, error) {
	if _, err := s.Write(streamHead(bidiStreamType, w.id)); err != nil {
		return nil, mappedCodes.error(err)
	}
	s.SetReliableBoundary() // a reset without the header cannot be assigned to a session
	return w.bidi(s), nil
}

func streamHead(kind, id uint64) []byte {
	return quicvarint.Append(quicvarint.Append(make([]byte, 0, 32), kind), id)
}

func (w *wtConn) OpenUniStream() (core.SendStream, error) {
	s, err := openUni(w.c)
	if err != nil {
		return nil, err
	}
	return &sendStream{s: s, head: streamHead(uniStreamType, w.id)}, nil
}

func (w *wtConn) AcceptStream(ctx context.Context) (core.Stream, error) {
	s, err := w.bidis.take(ctx, w.ctx)
	if err != nil {
		return nil, err
	}
	w.settledAt()
	return w.bidi(s), nil
}

func (w *wtConn) AcceptUniStream(ctx context.Context) (core.ReceiveStream, error) {
	s, err := w.unis.take(ctx, w.ctx)
	if err != nil {
		return nil, err
	}
	w.settledAt()
	return wtReceive{receiveStream{s: s}, w.ctx}, nil
}

func (w *wtConn) SendDatagram(p []byte) error { return w.datagrams.send(p) }

// requestDatagrams sends datagrams of the session.
type requestDatagrams struct{ w *wtConn }

func (g requestDatagrams) SendDatagram(p []byte) error { return g.w.request.SendDatagram(p) }
func (g requestDatagrams) Context() context.Context    { return g.w.ctx }

func (w *wtConn) ReceiveDatagram(ctx context.Context) ([]byte, error) {
	b, err := w.request.ReceiveDatagram(ctx)
	return b, closeError(err)
}

// Close sends the code in a capsule, and closes the connection after the peer has had time to read
// it. Until then no stream is stopped, see wtBidi.
func (w *wtConn) Close(code core.SessionCode, reason string) {
	w.once.Do(func() {
		w.closing.Store(true)
		if wait := time.Until(w.settledAt()); wait > 0 {
			time.AfterFunc(wait, func() { w.sendClose(code, reason) })
		} else {
			w.sendClose(code, reason)
		}
		w.end(&core.CloseError{Code: code, Reason: reason})
	})
}

// settleTime is the least time from a peer's first stream to a server's close. A page opens its
// first streams one after the other, and over a short path a refusal would arrive just then. Now and
// then that crashes the page of Chromium 156, or its network service.
const settleTime = 50 * time.Millisecond

// finDelay is the time from a server's capsule to its FIN, which the draft wants at once. Peers act on the capsule.
const finDelay = 250 * time.Millisecond

// settledAt returns when a close can be sent. The time runs from the first call.
func (w *wtConn) settledAt() time.Time {
	if w.settled.Load() == nil {
		w.settled.CompareAndSwap(nil, new(time.Now().Add(w.settle)))
	}
	return *w.settled.Load()
}

func (w *wtConn) sendClose(code core.SessionCode, reason string) {
	w.request.SetWriteDeadline(time.Now().Add(flushTime))
	w.request.Write(closeCapsule(code, reason))
	if w.settle > 0 {
		// With the FIN Chromium drops the page's streams, and the page crashes if it hears of that before the close.
		time.AfterFunc(finDelay, func() { w.request.Close() })
	} else {
		w.request.Close()
	}
	timer := time.AfterFunc(w.linger, func() {
		w.c.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "")
	})
	context.AfterFunc(w.c.Context(), func() { timer.Stop() })
}

// closeCapsule encodes CLOSE_WEBTRANSPORT_SESSION.
func closeCapsule(code core.SessionCode, reason string) []byte {
	reason = wire.CutText(reason, maxCloseReason)
	b := quicvarint.Append(nil, closeSession)
	b = quicvarint.Append(b, uint64(4+len(reason)))
	b = binary.BigEndian.AppendUint32(b, uint32(code))
	return append(b, reason...)
}

func (w *wtConn) Context() context.Context { return w.ctx }
func (w *wtConn) LocalAddr() net.Addr      { return w.c.LocalAddr() }
func (w *wtConn) RemoteAddr() net.Addr     { return w.c.RemoteAddr() }
func (w *wtConn) Stats() core.Stats        { return quicStats(w.c) }

// wtBidi is a stream of a WebTransport session. After the session has ended it sends nothing for
// the stream and only wakes local users: if STOP_SENDING arrives together with the capsule that
// closes the session, Chromium reports "Connection lost" instead of the code, or the page crashes.
type wtBidi struct {
	bidiStream
	session context.Context
}

func (w *wtConn) bidi(s *quic.Stream) core.Stream { return wtBidi{bidiStream{s: s}, w.ctx} }

func (s wtBidi) Reset(code core.StreamCode) {
	if s.session.Err() == nil {
		s.bidiStream.Reset(code)
	} else {
		s.s.SetWriteDeadline(time.Now())
	}
}

func (s wtBidi) Stop(code core.StreamCode) {
	if s.session.Err() == nil {
		s.bidiStream.Stop(code)
	} else {
		s.s.SetReadDeadline(time.Now())
	}
}

// wtReceive is the same for incoming unidirectional streams.
type wtReceive struct {
	receiveStream
	session context.Context
}

func (s wtReceive) Stop(code core.StreamCode) {
	if s.session.Err() == nil {
		s.receiveStream.Stop(code)
	} else {
		s.s.SetReadDeadline(time.Now())
	}
}
