package fastpath

import (
	"time"

	"github.com/quic-go/quic-go/internal/monotime"
)

const (
	// shareOneIn is the part of a reader's time, as a divisor, that one connection may take.
	shareOneIn = 4
	// shareBurst is how long a connection may take at once.
	shareBurst = 5 * time.Millisecond
)

// Share limits the time that the reader of a socket spends on one connection. The packets beyond it go to the connection's own
// goroutine and queue, so a flood or costly frames do not hold up the other connections, and a busy link can use a second core.
type Share struct {
	paidAt monotime.Time // when the time spent so far has been earned
}

// Charge counts the time that a packet has taken.
func (s *Share) Charge(from, to monotime.Time) {
	if s.paidAt.IsZero() || s.paidAt.Before(from) {
		s.paidAt = from
	}
	s.paidAt = s.paidAt.Add(shareOneIn * to.Sub(from))
}

// Exceeded reports whether the reader has to leave a packet to the connection.
func (s *Share) Exceeded(now monotime.Time) bool {
	return !s.paidAt.IsZero() && s.paidAt.Sub(now) > (shareOneIn-1)*shareBurst
}
