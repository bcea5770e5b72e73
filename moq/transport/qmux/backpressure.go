package qmux

import wire "github.com/moqmesh/moqmesh/moq/wire/qmux"

// throttled is a [Pipe] that takes little more than its path can send at once.
type throttled interface {
	// Chunk returns the size of a message that does not hold up the next one for long, 1 KiB at least. The writer calls it.
	Chunk() int
	// Congested reports whether the path is what limits the pipe. Any goroutine calls it.
	Congested() bool
}

// recordSize returns up to how many bytes the next message is filled with stream data.
func (c *Conn) recordSize() int {
	if c.throttle == nil {
		return wire.MaxRecord
	}
	return min(c.throttle.Chunk(), wire.MaxRecord)
}

// heldBackLocked reports whether data of s has to stay with its writer, because it would only wait here. Sessions take what
// is queued as sent: it would not expire, and would use up the credit that more urgent streams need. Requests and control
// streams are never held back.
func (s *sendStream) heldBackLocked() bool {
	if s.c.throttle == nil || !s.c.throttle.Congested() || kindOf(s.id) != uni || s.urgency < defaultUrgency {
		return false
	}
	return s.c.schedule.wouldWait(s)
}

// awaitSentLocked waits until nothing of s is queued.
func (s *sendStream) awaitSentLocked() error {
	s.awaited = true
	for len(s.pending()) > 0 && !s.c.ended {
		s.c.writable.Wait()
	}
	s.awaited = false
	return s.writeErrLocked()
}
