package onair

import (
	"maps"
	"sync"
	"time"
)

const (
	// minSilence is how long the sessions of a relay count after its last report, or three heartbeats if those take longer.
	minSilence = 15 * time.Second
	// maxDeaf is how long an instance that hears no agent at all blames its own network.
	maxDeaf = 2 * time.Minute
)

// Agents knows whose reports are recent.
type Agents struct {
	mu      sync.Mutex
	lists   map[string]time.Time // when the sessions of a node were last known
	last    time.Time            // of any heartbeat, or the start
	hearing time.Time            // since when heartbeats come without a gap; zero = none has come
	silence time.Duration
}

// NewAgents returns the Agents of an instance that starts now.
func NewAgents(now time.Time) *Agents {
	return &Agents{lists: make(map[string]time.Time), last: now, silence: minSilence}
}

// Heard records a heartbeat. listed says that the sessions of its relay are known with it.
func (a *Agents) Heard(now time.Time, node string, listed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.deafLocked(now) {
		a.hearing = now
	}
	if a.last = now; listed {
		a.lists[node] = now
	}
}

func (a *Agents) deafLocked(now time.Time) bool {
	return a.hearing.IsZero() || now.Sub(a.last) > a.silence*2/3
}

// View is what an instance knows of the fleet.
type View struct {
	Nodes   map[string]time.Time // those whose sessions count
	Deaf    bool                 // it hears no agent
	Partial bool                 // agents may have been unable to reach it
}

// View returns that for a fleet with an interval of heartbeats.
func (a *Agents) View(now time.Time, heartbeat time.Duration) View {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.silence = max(minSilence, 3*heartbeat)
	maps.DeleteFunc(a.lists, func(_ string, at time.Time) bool { return now.Sub(at) > a.silence })
	v := View{Nodes: maps.Clone(a.lists), Deaf: a.deafLocked(now), Partial: now.Sub(a.hearing) < a.silence}
	if v.Deaf {
		v.Partial = now.Sub(a.last) < max(maxDeaf, a.silence)
	}
	return v
}
