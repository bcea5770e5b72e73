package qmux

import (
	"context"
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/internal/fairqueue"
)

// sendStream is the sending half of a stream. Conn.mu guards it.
type sendStream struct {
	c  *Conn
	id uint64

	buf    []byte // queued, from head on not yet sent
	head   int
	shared bool       // buf may be the caller's, so it is not reused
	sent   uint64     // bytes in frames so far
	credit sendCredit // of this stream

	awaited   bool   // Write waits until buf is sent
	closed    bool   // FIN follows what is queued
	err       error  // why writing fails; set by Reset and STOP_SENDING
	resetCode uint64 // of the RESET_STREAM to send, with err

	urgency int8
	inFlow  bool                         // SetFlow has been called
	entry   fairqueue.Entry[*sendStream] // the position in the schedule

	ctx    context.Context // made when asked for
	cancel context.CancelCauseFunc
}

var errWriteAfterClose = errors.New("write after close")

// maxKeptBuffer is the largest drained buffer that a stream keeps, in bytes.
const maxKeptBuffer = 64 << 10

// Write implements [core.SendStream].
func (s *sendStream) Write(p []byte) (int, error) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	n := 0
	for {
		if err := s.writeErrLocked(); err != nil {
			return n, err
		}
		room := s.roomLocked(s.c.cfg.QueueBytes / 2)
		if room > 0 {
			k := min(room, len(p)-n)
			s.queueLocked(p[n : n+k])
			n += k
		}
		if n == len(p) {
			if s.heldBackLocked() {
				return n, s.awaitSentLocked()
			}
			return n, nil
		}
		s.c.writable.Wait()
	}
}

// TryWrite implements [core.SendStream]. More than Config.QueueBytes never fits.
func (s *sendStream) TryWrite(p []byte) error {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if err := s.writeErrLocked(); err != nil {
		return err
	}
	if len(p) > s.roomLocked(s.c.cfg.QueueBytes) || s.heldBackLocked() {
		return core.ErrNoCredit
	}
	s.queueLocked(p)
	return nil
}

// TryWriteShared queues p without copying it, if Write would not have to wait; p must not change any more. As with Write,
// what is queued counts as sent.
func (s *sendStream) TryWriteShared(p []byte, sent func()) bool {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	congested := s.c.throttle != nil && s.c.throttle.Congested()
	if congested || len(p) == 0 || s.writeErrLocked() != nil || len(p) > s.roomLocked(s.c.cfg.QueueBytes/2) {
		return false
	}
	if len(s.buf) > 0 {
		s.queueLocked(p)
	} else {
		s.buf, s.shared = slices.Clip(p), true
		s.queuedLocked(len(p))
	}
	sent()
	return true
}

func (s *sendStream) writeErrLocked() error {
	switch {
	case s.err != nil:
		return s.err
	case s.c.ended:
		return context.Cause(s.c.ctx)
	case s.closed:
		return errWriteAfterClose
	}
	return nil
}

// roomLocked is how many bytes may be queued, at most queue on all streams together.
func (s *sendStream) roomLocked(queue int) int {
	space := max(queue-s.c.queued, 0)
	return int(min(s.credit.room(), s.c.credit.room(), uint64(space)))
}

func (s *sendStream) queueLocked(p []byte) {
	if len(p) == 0 {
		return
	}
	s.buf = append(s.buf, p...)
	s.queuedLocked(len(p))
}

// queuedLocked counts n more bytes in buf.
func (s *sendStream) queuedLocked(n int) {
	s.credit.used += uint64(n)
	s.c.credit.used += uint64(n)
	s.c.queued += n
	s.c.schedule.add(s)
	s.c.wakeWriterLocked()
}

// pending is what is queued.
func (s *sendStream) pending() []byte { return s.buf[s.head:] }

// consume takes n bytes off the queue.
func (s *sendStream) consume(n int) {
	s.head += n
	s.sent += uint64(n)
	if s.head < len(s.buf) {
		return
	}
	s.head, s.buf = 0, s.buf[:0]
	if s.shared || cap(s.buf) > maxKeptBuffer {
		s.buf, s.shared = nil, false
	}
}

// Close implements [core.SendStream].
func (s *sendStream) Close() error {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if err := s.writeErrLocked(); err != nil {
		return err
	}
	s.closed = true
	s.endContextLocked(nil)
	s.c.schedule.add(s)
	s.c.wakeWriterLocked()
	return nil
}

// Reset implements [core.SendStream].
func (s *sendStream) Reset(code core.StreamCode) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.resetLocked(uint64(code), localStreamError(code))
}

// resetLocked drops what is queued, gives its credit back and has a
// RESET_STREAM sent, unless the stream is over: FIN sent, or reset before.
func (s *sendStream) resetLocked(code uint64, err error) {
	if s.err != nil || s.c.ended || s.c.sends[s.id] != s {
		return
	}
	s.err, s.resetCode = err, code
	n := len(s.pending())
	s.credit.used -= uint64(n)
	s.c.credit.used -= uint64(n)
	s.c.queued -= n
	s.c.dropped += uint64(n)
	s.buf, s.head = nil, 0
	s.c.schedule.remove(s)
	s.c.resets = append(s.c.resets, s)
	s.endContextLocked(err)
	s.c.writable.Broadcast()
	s.c.wakeWriterLocked()
}

// SetPriority implements [core.SendStream].
func (s *sendStream) SetPriority(urgency int8) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.c.schedule.rank(s, urgency)
}

// Context implements [core.SendStream].
func (s *sendStream) Context() context.Context {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if s.ctx == nil {
		s.ctx, s.cancel = context.WithCancelCause(s.c.ctx)
		if s.err != nil || s.closed {
			s.cancel(s.err)
		}
	}
	return s.ctx
}

func (s *sendStream) endContextLocked(cause error) {
	if s.cancel != nil {
		s.cancel(cause)
	}
}
