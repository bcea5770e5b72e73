package route

import (
	"slices"
	"time"
)

const (
	dwellShortest = 2 * time.Second
	dwellLongest  = time.Minute
	// returning is how long a source counts as recently left.
	returning = 2 * time.Minute
	// maxFailovers is how often sources can be left immediately before returning to one has to
	// wait.
	maxFailovers = 4
	// maxLeft is how many of them are remembered; the oldest is dropped.
	maxLeft = 8
)

// moves is the history of source changes of a carried name.
type moves struct {
	last     instant       // last change because of the price; 0 = none
	chosenAt instant       // when the current source was chosen; 0 = there was no change
	wait     time.Duration // how long it had to wait
	left     []left        // sources that were left, the latest last
	// failovers counts sources that were left immediately, since the last quiet period.
	failovers int
}

// left is a source that was left.
type left struct {
	source neighbour
	at     instant
	// brief: it worked, but had hardly begun to serve. Relays that start to pull a name at the same
	// time learn about each other, and change their sources once or twice. That is not flapping.
	brief bool
}

// neighbour identifies the relay behind a link by its hop id, so that a new connection to it counts
// as the same. Without an id it is the connection.
type neighbour struct {
	id   uint64
	peer Peer
}

func (r *received) neighbour() neighbour {
	if id := r.link.ID; id != 0 {
		return neighbour{id: id}
	}
	return neighbour{peer: r.link.peer}
}

// dwell returns how long the last change has to settle before one to n.
func (m *moves) dwell(now instant, n neighbour) time.Duration {
	wait := dwellShortest
	if m.last != 0 && now < m.last.add(returning) {
		wait = max(wait, m.wait)
	}
	if m.leftLately(now, n, false) {
		wait = min(2*wait, dwellLongest)
	}
	return wait
}

// ready returns when a change to n is possible; if that is not after now, immediately.
func (m *moves) ready(now instant, n neighbour) instant {
	if m == nil || m.last == 0 {
		return now
	}
	return m.last.add(m.dwell(now, n))
}

// leftLately reports whether a source was left recently. brief: include those that had hardly begun
// to serve.
func (m *moves) leftLately(now instant, n neighbour, brief bool) bool {
	return slices.ContainsFunc(m.left, func(l left) bool {
		return l.source == n && now < l.at.add(returning) && (brief || !l.brief)
	})
}

// flapping reports whether sources were left so often that returning to one has to wait.
func (m *moves) flapping(now instant, to neighbour) bool {
	return m != nil && m.failovers >= maxFailovers && m.leftLately(now, to, true)
}

// priced records a change because of the price.
func (m *moves) priced(now instant, to neighbour) { m.wait, m.last = m.dwell(now, to), now }

// leave records that a source was left, for any reason.
func (m *moves) leave(now instant, n neighbour, brief bool) {
	m.left = slices.DeleteFunc(m.left, func(l left) bool { return l.source == n || now >= l.at.add(returning) })
	if len(m.left) == 0 {
		m.failovers = 0
	}
	if len(m.left) == maxLeft {
		m.left = slices.Delete(m.left, 0, 1)
	}
	m.left = append(m.left, left{n, now, brief})
}
