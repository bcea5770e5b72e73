package rewind

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

const (
	// Lead is how far a subscription from far back may run ahead of real time.
	Lead = 30 * time.Second
	// maxPause is how much of the time between two groups counts. Players skip gaps in a recording, and would run dry while we
	// waited for them to pass.
	maxPause = 5 * time.Second
	// jumpWait is the least time before a group that follows a hole longer than the track's maximum age. The subscriber takes
	// the groups before the hole for expired once it has that one, so they need the time to arrive.
	jumpWait = time.Second
)

// Pacer says when the groups of a track may be sent. The zero value is ready.
type Pacer struct {
	plays       time.Time // when the last group would start to play; zero before the first
	first, last uint64    // its lowest and highest timestamps
}

// Next returns when a group of a track may be sent that starts at a timestamp.
func (p *Pacer) Next(now time.Time, timestamp uint64, track moq.TrackInfo) time.Time {
	var pause time.Duration
	if timestamp > p.last && !p.plays.IsZero() {
		pause = duration(timestamp-p.last, track.Timescale)
	}
	p.plays = p.plays.Add(duration(p.last-p.first, track.Timescale) + min(pause, maxPause))
	if p.plays.Before(now) {
		p.plays = now
	}
	p.first, p.last = timestamp, timestamp
	due := p.plays.Add(-Lead)
	if pause > max(track.MaxAge, maxPause) && due.Before(now.Add(jumpWait)) {
		return now.Add(jumpWait)
	}
	return due
}

// Reached notes a timestamp of the group that Next was last called for.
func (p *Pacer) Reached(timestamp uint64) { p.last = max(p.last, timestamp) }
