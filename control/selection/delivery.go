package selection

import (
	"maps"
	"time"
)

// A viewer's report counts only if the relay's agent reports the same session within Witness.
const Witness = 10 * time.Minute

// MaxDeliveries limits the sessions that are remembered for that. Beyond it, further ones do not count.
const MaxDeliveries = 200_000

// session identifies a viewer's session at an edge by the id of its token.
type session struct{ edge, token string }

// delivery is what is known about a session. Nothing else about the viewer is kept, and this only for Witness.
type delivery struct {
	first    time.Time // first report
	seen     bool      // by the agent
	reported bool      // by the viewer
	viewer   Viewer
	latency  time.Duration
}

// deliveries matches the reports of viewers with those of agents.
type deliveries struct {
	all   map[session]*delivery
	swept time.Time
}

func (d *deliveries) get(now time.Time, s session) *delivery {
	if now.Sub(d.swept) >= time.Minute {
		d.swept = now
		maps.DeleteFunc(d.all, func(_ session, one *delivery) bool { return now.Sub(one.first) >= Witness })
	}
	one := d.all[s]
	if one == nil {
		one = &delivery{first: now}
		if len(d.all) < MaxDeliveries {
			d.all[s] = one
		}
	}
	return one
}

// Report records how long a viewer waited for the first frame from an edge. token is the id of the session's token. A
// report counts once for each session, and only if the edge's agent reports that session, too.
func (m *Measurements) Report(now time.Time, v Viewer, edge, token string, firstFrame time.Duration) {
	d := m.deliveries.get(now, session{edge, token})
	if d.reported {
		return
	}
	d.reported, d.viewer, d.latency = true, v, firstFrame
	if d.seen {
		m.count(now, edge, d)
	}
}

// Seen records the token ids of sessions reported by the edge's agent. Some may be known already.
func (m *Measurements) Seen(now time.Time, edge string, tokens []string) {
	for _, token := range tokens {
		d := m.deliveries.get(now, session{edge, token})
		if !d.seen && d.reported {
			m.count(now, edge, d)
		}
		d.seen = true
	}
}
