package peers

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
)

// Backoff between two dials of a peer, before jitter.
const (
	FirstWait = time.Second
	LastWait  = 10 * time.Second
)

// Stable is how long a session must last for the backoff to start over.
const Stable = 10 * time.Second

// Backoff is the backoff of a peer. It never gives up. The zero value is ready.
type Backoff struct{ tries int }

// Wait returns the time until the next dial: FirstWait, doubled up to LastWait, times a factor from 0.5 to 1 chosen by
// random, which is from 0 to 1. lived is how long the last session lasted, 0 if there was none. Only Stable starts the
// backoff over, or a peer that accepts and then closes sessions would be dialled every second.
func (b *Backoff) Wait(lived time.Duration, random float64) time.Duration {
	if lived >= Stable {
		b.tries = 0
	}
	b.tries++
	return backoff.Spread(backoff.After(b.tries, FirstWait, LastWait), random)
}
