package fleet

// maxArriving bounds the streams that are counted at one node between two heartbeats. A stream with a rush is among the first.
const maxArriving = 1024

// arrivals counts by stream the viewers who were sent to a node, and whom its load may not show yet. A heartbeat has the
// mean since the one before, so it takes two.
type arrivals struct{ latest, before map[string]int }

func (a *arrivals) add(stream string) {
	if a.latest == nil {
		a.latest = make(map[string]int)
	}
	if len(a.latest) < maxArriving || a.latest[stream] > 0 {
		a.latest[stream]++
	}
}

func (a *arrivals) heartbeat() { a.latest, a.before = nil, a.latest }

func (a *arrivals) of(stream string) int { return a.latest[stream] + a.before[stream] }
