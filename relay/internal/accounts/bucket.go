package accounts

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

const (
	// burstTime is how far an account may be ahead of its bitrate. The relay may fetch all that a publisher has cached, for
	// example when an archive catches up.
	burstTime = moq.CacheExpiry
	// headroomTime is how much room an overflow leaves, for the key frames of the publishers that stay.
	headroomTime = 3 * time.Second
	// maxPause bounds how long an overflow keeps new publishers out.
	maxPause = 5 * time.Minute
	// wireOverhead is what connections carry for each byte of media, at most. The limit is on media, but connections are measured.
	wireOverhead = 1.1
)

// bucket is a leaky bucket. It keeps its level as a time, so that its rate can change at any moment.
type bucket struct{ drainedAt time.Time }

// add adds bytes at a rate in bit/s, and returns how long the rate takes for those that do not fit; 0 = all do. After an overflow
// the bucket stays nearly full.
func (b *bucket) add(now time.Time, bytes uint64, rate int64) (excess time.Duration) {
	level := max(b.drainedAt.Sub(now), 0).Seconds() + 8*float64(bytes)/wireOverhead/float64(max(rate, 1))
	if level <= burstTime.Seconds() {
		b.drainedAt = now.Add(time.Duration(level * float64(time.Second)))
		return 0
	}
	b.drainedAt = now.Add(burstTime - headroomTime)
	return time.Duration(min(level-(burstTime-headroomTime).Seconds(), maxPause.Seconds()) * float64(time.Second))
}

func (b *bucket) emptyAt(now time.Time) bool { return !b.drainedAt.After(now) }
