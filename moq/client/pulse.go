package client

import "time"

const (
	// beat is how often a viewer with another relay looks at its session.
	beat = 50 * time.Millisecond
	// leastOverdue and mostOverdue bound the pause after which the relay is probed.
	leastOverdue, mostOverdue = 250 * time.Millisecond, 5 * time.Second
	// leastPatience is how long a relay has to answer, plus three round trips.
	leastPatience = 300 * time.Millisecond
)

// vitals is what a session has counted so far.
type vitals struct {
	subscribed bool   // frames are expected
	payload    uint64 // bytes of frames
	packets    uint64
	rtt        time.Duration
}

// pulse tells a relay that has nothing to send from one that is gone. It counts beats instead of reading a clock, so
// that a stall of this process is no alarm.
type pulse struct {
	last    vitals
	pause   time.Duration // since the last frame
	usual   time.Duration // the longest recent pause, which fades with each frame
	cleared time.Duration // length of the pause when the relay last answered a probe
	probing time.Duration // since the first probe without an answer; 0 = none is under way
}

// beat is called every beat. probe: make the relay answer. silent: it has not.
func (p *pulse) beat(v vitals) (probe, silent bool) {
	last := p.last
	p.last = v
	switch {
	case !v.subscribed:
		*p = pulse{last: v}
		return false, false
	case v.payload != last.payload:
		*p = pulse{last: v, usual: max(p.pause, p.usual/2)}
		return false, false
	}
	p.pause += beat
	if p.probing > 0 && v.packets != last.packets {
		p.cleared, p.probing = p.pause, 0
	}
	if p.probing == 0 && p.pause < p.overdue() {
		return false, false
	}
	silent = p.probing >= leastPatience+3*v.rtt
	p.probing += beat
	return !silent, silent // the transport repeats what is not acknowledged
}

// overdue is the length of the pause at which the next probe is due. Probes become rare while a publisher pauses.
func (p *pulse) overdue() time.Duration {
	return p.cleared + min(max(leastOverdue, 2*p.usual, p.cleared), mostOverdue)
}
