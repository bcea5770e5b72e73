package moq

import (
	"math/bits"
	"time"
)

// Frame is a payload with a timestamp.
type Frame struct {
	// Timestamp is in units of the track's timescale, 0 … 2^62-1.
	Timestamp uint64
	// Payload of a frame that was read belongs to the caller. Writing a frame copies it.
	Payload []byte
}

// Datagram is a group of one frame that is sent unreliably.
type Datagram struct {
	Sequence  uint64 // in the same sequence as the track's groups
	Timestamp uint64 // see Frame.Timestamp
	Payload   []byte // shared by all readers, so it must not be changed
	// Object is set for a subscription with Objects, if the datagram came over MoQ Transport. Then it can be one of several
	// in its group.
	Object *Object
}

// TrackInfo describes a track. It does not change during the track's life.
type TrackInfo struct {
	// Priority is set by the publisher; higher is more urgent. Relays pass it on.
	Priority uint8
	// MaxAge is how far behind the newest group, in media time, groups are kept. Zero keeps only
	// the newest. A group that arrives as objects is also kept for that much real time.
	MaxAge time.Duration
	// Timescale is the number of timestamp units per second, 1 … 2^62-1.
	Timescale uint64
	// NumberedByTime: the number of each group is the timestamp of its first frame, and timestamps stay below 2^61 and do not
	// decrease within a group. Only such a track has timestamps on moq-lite-07, and can be read from a time there.
	NumberedByTime bool
	// Refresh says when the publisher starts a new group for a viewer. The zero value is never.
	Refresh Refresh
}

// DefaultTrackInfo applies where the protocol carries no info.
var DefaultTrackInfo = TrackInfo{Priority: 127, MaxAge: 5 * time.Second, Timescale: 1000}

// units converts d to timestamp units. It saturates.
func (i TrackInfo) units(d time.Duration) uint64 {
	hi, lo := bits.Mul64(uint64(max(d, 0)), i.Timescale)
	if hi >= uint64(time.Second) {
		return 1<<64 - 1
	}
	n, _ := bits.Div64(hi, lo, uint64(time.Second))
	return n
}
