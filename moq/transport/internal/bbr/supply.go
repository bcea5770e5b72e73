package bbr

import (
	"math/bits"
	"time"
)

const (
	mediaFor = 5 * time.Second // how long a sender counts as live after it has run out of data

	// A stream that is too large for its path also runs out of data now and then, when old groups are skipped.
	// One that fits does so in at least this many of the last 32 rounds.
	minFittingRounds = 4
)

// supply records when the application had less to send than the path could take.
type supply struct {
	appLimitedAt  time.Duration // the last time
	fittedAt      time.Duration // the last time that it was no exception
	limitedRounds uint32        // a bit for each round, the newest lowest
}

// add is called after each round.
func (s *supply) add(now time.Duration, limited bool) {
	if s.limitedRounds <<= 1; !limited {
		return
	}
	s.appLimitedAt = now
	if s.limitedRounds |= 1; bits.OnesCount32(s.limitedRounds) >= minFittingRounds {
		s.fittedAt = now
	}
}

// live reports whether the application has run out of data lately.
func (s *supply) live(now time.Duration) bool {
	return s.appLimitedAt > 0 && now-s.appLimitedAt < mediaFor
}

// fitted reports whether the stream has fitted the path lately.
func (s *supply) fitted(now time.Duration) bool { return s.fittedAt > 0 && now-s.fittedAt < mediaFor }
