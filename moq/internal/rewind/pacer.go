package rewind

import "time"

const (
	// Lead is how far a subscription from far back may run ahead of real time.
	Lead = 30 * time.Second
	// maxPause is how much of the time between two groups counts. Players skip gaps in a recording, and would run dry while we
	// waited for them to pass.
	maxPause = 5 * time.Second
)

// Pacer says when the groups of a track may be sent. The zero value is ready.
type Pacer struct {
	plays       time.Time // when the last group would start to play; zero before the first
	first, last uint64    // its lowest and highest timestamps
}

// Next returns when a group may be sent that starts at a timestamp.
func (p *Pacer) Next(now time.Time, timestamp, timescale uint64) time.Time {
	step := duration(p.last-p.first, timescale)
	if timestamp > p.last {
		step += min(duration(timestamp-p.last, timescale), maxPause)
	}
	if p.plays = p.plays.Add(step); p.plays.Before(now) {
		p.plays = now
	}
	p.first, p.last = timestamp, timestamp
	return p.plays.Add(-Lead)
}

// Reached notes a timestamp of the group that Next was last called for.
func (p *Pacer) Reached(timestamp uint64) { p.last = max(p.last, timestamp) }
