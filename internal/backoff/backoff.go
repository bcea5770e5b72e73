// Package backoff computes the time until the next attempt after failures.
package backoff

import (
	"math/rand/v2"
	"time"
)

// mostDoublings prevents an overflow.
const mostDoublings = 16

// After returns the wait after a number of consecutive failures: least, doubled with each further failure, up to most.
func After(failures int, least, most time.Duration) time.Duration {
	return min(least<<min(max(failures-1, 0), mostDoublings), most)
}

// Jitter shortens a wait by up to half, so that clients that failed together do not retry together.
func Jitter(wait time.Duration) time.Duration { return Spread(wait, rand.Float64()) }

// Spread is Jitter with a given random number from 0 to 1.
func Spread(wait time.Duration, random float64) time.Duration {
	return time.Duration(float64(wait) * (1 + random) / 2)
}
