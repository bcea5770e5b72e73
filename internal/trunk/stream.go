package trunk

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// A window is how many bytes of a stream may be on their way to its reader.
const (
	MinWindow   = 8 << 10
	firstWindow = 32 << 10
	MaxWindow   = 64 << 10
)

// ErrAborted is the error of a stream that the peer has cut short.
var ErrAborted = errors.New("the other process has aborted the stream")

// Stream is a [net.Conn] on a trunk. Closing either end closes both directions, but the other end still reads what was written.
// One goroutine at a time may read.
type Stream struct {
	trunk *Trunk
	id    uint64
	open  context.Context //nolint:containedctx // ends with the stream
	end   context.CancelFunc

	touched, unaccepted bool // belong to the goroutine that reads the connection

	reading *buffer // what Peek has returned; it belongs to the stream's reader, like offset
	offset  int

	writing sync.Mutex // held during a Write

	mu                 sync.Mutex // guards the following
	readable, writable sync.Cond
	err                error   // why the stream has ended; nil = it has not
	closed             bool    // whether this end has given the stream up
	known              bool    // whether the peer knows of the stream
	onEnd              func()  // see OnEnd
	arrived            *buffer // data that follows reading
	window             int     // that this end wants
	promised           int     // bytes that the peer may still send
	unread             int     // bytes in reading and arrived
	credit             int     // bytes that this end may still send
	readBy             time.Time
	readTimer          *time.Timer
	writeTimer         *time.Timer
}

func newStream(t *Trunk, id uint64) *Stream {
	s := &Stream{trunk: t, id: id, window: firstWindow, promised: firstWindow, credit: firstWindow}
	s.open, s.end = context.WithCancel(context.Background())
	s.readable.L, s.writable.L = &s.mu, &s.mu
	return s
}

// Peek waits for data and returns it. It is valid until the next Discard.
func (s *Stream) Peek() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.closed || s.unread == 0 {
		if s.err != nil {
			return nil, s.err
		}
		if !s.readBy.IsZero() && !time.Now().Before(s.readBy) {
			return nil, os.ErrDeadlineExceeded
		}
		s.readable.Wait()
	}
	if s.reading == nil {
		s.reading, s.arrived, s.offset = s.arrived, nil, 0
	}
	return s.reading.data[s.offset:], nil
}

// Discard drops n bytes of what Peek has returned, and lets the peer send more.
func (s *Stream) Discard(n int) {
	s.offset += n
	if s.offset == len(s.reading.data) {
		s.reading.release()
		s.reading = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unread -= n
	if more := s.window - s.unread - s.promised; more >= s.window/2 && s.err == nil {
		s.promised += more
		_ = s.trunk.send(header{creditFrame, s.id, uint32(more)}, nil, 0) // a lost trunk ends the stream
	}
}

// Idle reports whether a read would wait.
func (s *Stream) Idle() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unread == 0 && s.err == nil
}

// Ended reports whether either end has closed the stream, or its trunk is lost.
func (s *Stream) Ended() bool { return s.open.Err() != nil }

// SetWindow changes how much the peer may send ahead of the reader, within [MinWindow] and [MaxWindow].
func (s *Stream) SetWindow(bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.window = min(max(bytes, MinWindow), MaxWindow)
}

func (s *Stream) Read(p []byte) (int, error) {
	data, err := s.Peek()
	if err != nil {
		return 0, err
	}
	n := copy(p, data)
	s.Discard(n)
	return n, nil
}

func (s *Stream) received(data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.promised -= len(data)
	if s.promised < 0 || len(data) == 0 {
		return errors.New("a frame is empty or exceeds the window")
	}
	s.arrived = s.arrived.with(data)
	s.unread += len(data)
	return nil
}

func (s *Stream) credited(bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.credit += bytes
	s.writable.Broadcast()
}

// Room returns how many bytes the peer takes now.
func (s *Stream) Room() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.credit
}

// AwaitRoom waits until the peer takes at least some bytes, which must not be more than half of [MinWindow]. It returns how many.
func (s *Stream) AwaitRoom(least int) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.credit < least && s.err == nil {
		s.writable.Wait()
	}
	return min(s.credit, MaxWindow), s.writeErrorLocked()
}

func (s *Stream) writeErrorLocked() error {
	if errors.Is(s.err, io.EOF) {
		return io.ErrClosedPipe
	}
	return s.err
}

func (s *Stream) Write(p []byte) (written int, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	for written < len(p) {
		room, err := s.AwaitRoom(1)
		if err != nil {
			return written, err
		}
		data := p[written:min(written+room, len(p))]
		if err := s.sendData(data); err != nil {
			return written, err
		}
		written += len(data)
	}
	return written, nil
}

func (s *Stream) sendData(data []byte) error {
	size := int64(headerSize + len(data))
	admitted := s.trunk.room.TryAcquire(size) || s.trunk.room.Acquire(s.open, size) == nil
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil { // so it is whenever Acquire has failed
		if admitted {
			s.trunk.room.Release(size)
		}
		return s.writeErrorLocked()
	}
	h := header{dataFrame, s.id, uint32(len(data))}
	if !s.known {
		h.kind, s.known = openFrame, true
	}
	s.credit -= len(data)
	return s.trunk.send(h, data, size)
}

// OnEnd sets the function that is called when the stream ends, or at once if it has; nil = none. It must not block or use the stream.
func (s *Stream) OnEnd(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onEnd = f
	if s.err != nil && f != nil {
		f()
	}
}

// Close ends the stream. The peer reads [io.EOF] after the data.
func (s *Stream) Close() error {
	s.close(endFrame, net.ErrClosed)
	return nil
}

// Abort ends the stream. The peer reads [ErrAborted] after the data.
func (s *Stream) Abort() { s.close(abortFrame, net.ErrClosed) }

func (s *Stream) close(kind byte, cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	if s.err == nil && s.known {
		_ = s.trunk.send(header{kind: kind, stream: s.id}, nil, 0) // a lost trunk tells the peer as well
	}
	s.endLocked(cause)
}

func (s *Stream) endedByPeer(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(cause)
}

func (s *Stream) endLocked(cause error) {
	if s.err != nil {
		if s.closed && errors.Is(s.err, io.EOF) { // what is unread is dropped, so the data is no longer complete
			s.err = cause
		}
		return
	}
	s.err = cause
	s.trunk.forget(s)
	s.end()
	for _, timer := range []*time.Timer{s.readTimer, s.writeTimer} {
		if timer != nil {
			timer.Stop()
		}
	}
	if s.onEnd != nil {
		s.onEnd()
	}
	s.readable.Signal()
	s.writable.Broadcast()
}

// SetDeadline implements [net.Conn].
func (s *Stream) SetDeadline(t time.Time) error {
	return errors.Join(s.SetReadDeadline(t), s.SetWriteDeadline(t))
}

// SetReadDeadline implements [net.Conn].
func (s *Stream) SetReadDeadline(t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readBy = t
	s.armLocked(&s.readTimer, t, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.readable.Signal()
	})
	return nil
}

// SetWriteDeadline aborts the stream at t, as net/http does with a stream of HTTP/2.
func (s *Stream) SetWriteDeadline(t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.armLocked(&s.writeTimer, t, func() { s.close(abortFrame, os.ErrDeadlineExceeded) })
	return nil
}

func (s *Stream) armLocked(timer **time.Timer, t time.Time, expire func()) {
	if *timer != nil {
		(*timer).Stop()
	}
	if !t.IsZero() && s.err == nil {
		*timer = time.AfterFunc(time.Until(t), expire)
	}
}

// LocalAddr returns that of the trunk's connection.
func (s *Stream) LocalAddr() net.Addr { return s.trunk.conn.LocalAddr() }

// RemoteAddr returns that of the trunk's connection.
func (s *Stream) RemoteAddr() net.Addr { return s.trunk.conn.RemoteAddr() }
