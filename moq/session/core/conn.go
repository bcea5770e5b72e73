// Package core has the types that the implementations of both protocols share: the connection that
// a transport provides ([Conn]), settings ([Config], [Limits]), the rights of the peer ([Access])
// and statistics ([Counters]). Package session has the same names for programs.
package core

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// Conn is an established transport connection, ready for the first byte of MoQ: raw QUIC,
// WebTransport or qmux. All methods are safe for concurrent use.
//
// Codes are those of MoQ. The transport maps stream codes to the WebTransport range and back where
// the protocol requires it: on WebTransport, and for moq-lite on raw QUIC. Session codes are not
// mapped.
type Conn interface {
	// OpenStream opens a bidirectional stream. It waits for stream credit until ctx ends.
	OpenStream(ctx context.Context) (Stream, error)
	// OpenUniStream opens a unidirectional stream. It does not block: without stream credit it
	// returns ErrNoCredit.
	OpenUniStream() (SendStream, error)
	AcceptStream(ctx context.Context) (Stream, error)
	AcceptUniStream(ctx context.Context) (ReceiveStream, error)
	// SendDatagram queues p and does not block. It returns ErrDatagramDropped if the queue is full,
	// the peer accepts no datagrams, or p is too large for the path.
	SendDatagram(p []byte) error
	// ReceiveDatagram returns the next datagram; the caller owns it.
	ReceiveDatagram(ctx context.Context) ([]byte, error)
	// Close ends the connection with a MoQ session code. It returns immediately and sends the code
	// in the background. Only the first call has an effect.
	Close(code SessionCode, reason string)
	// Context ends with the connection. Its cause is a *CloseError if either side sent a code,
	// otherwise a *LostError. Blocked calls return the same error, possibly slightly earlier.
	Context() context.Context
	Stats() Stats
	LocalAddr() net.Addr
	RemoteAddr() net.Addr
}

// Pinger is a [Conn] that can make its peer answer without involving the peer's application.
type Pinger interface {
	// Ping does not block. The answer increases Stats.PacketsReceived. Over a reliable transport
	// only one ping is under way at a time. It returns false if this connection has no way to ask.
	Ping() bool
}

// Ping makes the peer of conn answer, and reports whether that is possible. See [Pinger].
func Ping(conn Conn) bool {
	p, ok := conn.(Pinger)
	return ok && p.Ping()
}

// SendStream is the sending half of a stream. Only one goroutine may write at a time, but any may
// call Reset and SetPriority.
type SendStream interface {
	// Write queues p and waits for flow control credit. It returns a *StreamError if the peer sends
	// STOP_SENDING.
	Write(p []byte) (int, error)
	// TryWrite queues all of p, or nothing and returns ErrNoCredit. It does not block or keep p.
	TryWrite(p []byte) error
	// Close sends FIN after the data written so far. It must not follow Reset.
	Close() error
	// Reset abandons the stream. Data in flight may be lost.
	Reset(code StreamCode)
	// SetPriority sets the priority within the connection: 0 is sent first, 7 last. Some transports
	// ignore it.
	SetPriority(urgency int8)
}

// ReceiveStream is the receiving half of a stream. Only one goroutine may read at a time.
type ReceiveStream interface {
	// Read returns io.EOF after FIN and a *StreamError after a reset. If the connection is lost it
	// returns that error, which is never io.EOF.
	Read(p []byte) (int, error)
	// Stop asks the peer to stop sending, and discards what arrives.
	Stop(code StreamCode)
	SetReadDeadline(t time.Time) error
}

// Stream is a bidirectional stream.
type Stream interface {
	SendStream
	ReceiveStream
	// Context ends when the stream no longer accepts data: it is closed or reset, or the peer has
	// stopped it.
	Context() context.Context
}

// Stats are statistics of a connection. Zero fields are unknown.
type Stats struct {
	RTT           time.Duration // smoothed
	MinRTT        time.Duration
	SendRate      uint64 // estimated capacity of the path in bit/s; 0 = unknown
	BytesSent     uint64
	BytesQueued   uint64 // written but not sent yet
	BytesDropped  uint64 // written, but discarded by a reset
	BytesLost     uint64 // sent and declared lost; it decreases if they arrive after all
	BytesReceived uint64
	PacketsSent   uint64
	PacketsLost   uint64
	// PacketsReceived increases as long as the peer answers keep-alives. Over TCP and WebSocket it
	// counts messages.
	PacketsReceived uint64
	// PacketsMissed are packets of the peer that were lost on their way here; it decreases if they
	// arrive after all. CountsMissed is false if the transport cannot tell.
	PacketsMissed uint64
	CountsMissed  bool
	// Acked increases whenever the peer acknowledges a newer packet.
	Acked uint64
	// CongestionPhase is what the delay-based congestion controller is doing: startup, drain, cruise, up, down or
	// compete. It is empty with any other controller.
	CongestionPhase string
}

var (
	// ErrNoCredit: the peer currently allows no more streams or data.
	ErrNoCredit = errors.New("no flow control credit")
	// ErrDatagramDropped: a datagram was not queued.
	ErrDatagramDropped = errors.New("datagram dropped")
)

// StreamError is returned when a stream was reset or stopped.
type StreamError struct {
	Code StreamCode
	// Coded is false if the peer's code is not one of MoQ. Treat that as cancelled.
	Coded  bool
	Remote bool // by the peer
}

func (e *StreamError) Error() string {
	who := "local"
	if e.Remote {
		who = "peer"
	}
	return fmt.Sprintf("stream reset by %s: %s", who, e.Code)
}

// CloseError is returned when a session was closed with a code.
type CloseError struct {
	Code   SessionCode
	Reason string
	Remote bool // by the peer
}

func (e *CloseError) Error() string {
	who := "local"
	if e.Remote {
		who = "peer"
	}
	if e.Reason == "" {
		return fmt.Sprintf("session closed by %s: %s", who, e.Code)
	}
	return fmt.Sprintf("session closed by %s: %s (%s)", who, e.Code, e.Reason)
}

// LostError is returned when a connection ended without a session code.
type LostError struct {
	Idle bool  // the idle timeout expired
	Err  error // from the transport
}

func (e *LostError) Error() string {
	if e.Idle {
		return "idle timeout"
	}
	return "connection lost: " + e.Err.Error()
}

// Unwrap returns the transport's error, but io.ErrUnexpectedEOF for [io.EOF]: a reader would take
// that for the end of its stream.
func (e *LostError) Unwrap() error {
	if errors.Is(e.Err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return e.Err
}

// Ended reports whether err means that the connection has ended.
func Ended(err error) bool {
	var (
		closed *CloseError
		lost   *LostError
	)
	return errors.As(err, &closed) || errors.As(err, &lost)
}

// leastPause is the shortest pause that Flush waits for.
const leastPause = 20 * time.Millisecond

// Flush waits until nothing has been sent for two round trips, or until ctx ends. Closing a
// connection discards queued data, and nothing tells when the peer has received everything. A peer that probes us keeps
// acknowledgements flowing, so twice that time with nothing but those will do, too.
func Flush(ctx context.Context, conn Conn) {
	answering := false
	for before := conn.Stats(); ; {
		timer := time.NewTimer(max(2*before.RTT, leastPause))
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		case <-conn.Context().Done():
			timer.Stop()
			return
		}
		now := conn.Stats()
		answered := onlyAnswers(before, now)
		if now.BytesQueued == 0 && (now.BytesSent == before.BytesSent || answering && answered) {
			return
		}
		before, answering = now, answered
	}
}

// ackSize is more than a QUIC packet takes that has only an acknowledgement of a few ranges.
const ackSize = 64

// onlyAnswers reports whether all that was sent in between can have been acknowledgements.
func onlyAnswers(before, now Stats) bool {
	packets := now.PacketsSent - before.PacketsSent
	return packets <= now.PacketsReceived-before.PacketsReceived && now.BytesSent-before.BytesSent <= ackSize*packets &&
		now.PacketsLost == before.PacketsLost
}
