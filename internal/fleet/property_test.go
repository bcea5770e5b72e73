package fleet

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/moqmesh/moqmesh/control/selection"
)

// TestAlertsAreEarned: whatever happens in whatever order, each relay.down stands for
// an outage of its own, no node is in a status without cause, nobody is told more often
// than agreed, and in the end the operator was told how things are.
func TestAlertsAreEarned(t *testing.T) {
	file := load(t, "two.json")
	file.NearOrigins = true
	rapid.Check(t, func(t *rapid.T) {
		w := &witness{t: t, reported: make(map[string]AlertType), last: make(map[string][]time.Time), well: make(map[string]bool)}
		w.sim = newSim(t, file, w.hear)
		for range rapid.IntRange(1, 60).Draw(t, "events") {
			w.event()
			w.look()
			w.publish()
		}
		w.settle()
	})
}

// witness watches a fleet that suffers.
type witness struct {
	t        *rapid.T
	sim      *sim
	reported map[string]AlertType   // the last alert of each node
	last     map[string][]time.Time // when its alerts came
	well     map[string]bool        // nodes that served since their last relay.down
}

func (w *witness) event() {
	id := rapid.SampledFrom(w.sim.ids()).Draw(w.t, "node")
	a := w.sim.agents[id]
	switch rapid.SampledFrom([]string{"start", "start", "kill", "relay", "load", "cordon", "restart", "sleep", "run", "run", "long"}).Draw(w.t, "event") {
	case "start":
		w.sim.start(id)
	case "kill":
		a.on = false
	case "relay":
		a.beat.RelayOK = !a.beat.RelayOK
	case "load":
		cpu := rapid.Float64Range(0, 1).Draw(w.t, "cpu")
		a.beat.CPU = &cpu
	case "cordon":
		w.sim.cordon(id, !w.sim.cordons[id])
	case "restart":
		w.sim.restart()
	case "sleep":
		w.sim.sleep(time.Duration(rapid.IntRange(0, 20).Draw(w.t, "seconds")) * time.Second)
		w.sim.run(0)
	case "run":
		w.sim.run(time.Duration(rapid.IntRange(0, 5000).Draw(w.t, "ms")) * time.Millisecond)
	case "long":
		w.sim.run(time.Duration(rapid.IntRange(0, 100).Draw(w.t, "seconds")) * time.Second)
	}
}

func (w *witness) hear(now time.Time, a Alert) {
	if a.Node == "" {
		return
	}
	w.look()
	if a.Type == RelayDown {
		if was, ok := w.well[a.Node]; ok && !was {
			w.t.Fatalf("%v: %s, but it was down all the time", now.Sub(begin), describe(a))
		}
		w.well[a.Node] = false
	}
	w.reported[a.Node] = a.Type
	times := append(w.last[a.Node], now)
	if n := len(times); n > 2 && now.Sub(times[n-3]) < Quiet-time.Second {
		w.t.Fatalf("three alerts of %s within %v", a.Node, now.Sub(times[n-3]))
	}
	w.last[a.Node] = times
}

// look compares what the state says of each node with what it was told.
func (w *witness) look() {
	s := w.sim.state
	for id, a := range w.sim.agents {
		n := s.nodes[id]
		heard := !n.heard.IsZero()
		if heard && n.beat.RelayOK && n.condition != Down {
			w.well[id] = true
		}
		var just bool
		switch n.condition {
		case Up, Saturated:
			just = heard && n.beat.RelayOK && w.sim.now.Sub(n.heard) <= time.Hour
		case Down:
			just = !a.on || !n.beat.RelayOK
		case Unknown:
			just = !heard || !n.beat.RelayOK
		}
		if !just {
			w.t.Fatalf("%s is %s: agent on=%v, %+v", id, n.condition, a.on, n.beat)
		}
		if n.cordoned && (n.status == Up || n.status == Saturated) {
			w.t.Fatalf("%s is shown as %s, but cordoned", id, n.status)
		}
	}
}

// publish: a publisher gets the origin that it names whenever that works, and then each other one that works, once.
func (w *witness) publish() {
	for _, r := range w.sim.state.regions {
		var working []string
		for _, other := range append([]*region{r}, w.sim.state.regions...) {
			if n := other.nodes[0]; n.condition != Down && !n.cordoned && !slices.Contains(working, other.ID) {
				working = append(working, other.ID)
			}
		}
		got := w.sim.state.OriginsNear(r.ID)
		listed := slices.EqualFunc(got.All, working, func(o selection.Relay, id string) bool { return o.Region == id })
		if len(got.All) == 0 || working != nil && !listed || (got.Ignored == "") != slices.Contains(working, r.ID) {
			w.t.Fatalf("a publisher in %s gets %+v while %v work", r.ID, got, working)
		}
	}
}

// settle lets everything be well, and expects the operator to know.
func (w *witness) settle() {
	for _, id := range w.sim.ids() {
		a := w.sim.agents[id]
		a.beat.RelayOK, a.beat.CPU = true, nil
		if w.sim.cordons[id] {
			w.sim.cordon(id, false)
		}
		w.sim.start(id)
	}
	w.sim.run(3 * Quiet)
	for _, r := range w.sim.state.Status(w.sim.now).Regions {
		if r.State != Well {
			w.t.Fatalf("region %s is %s in the end", r.ID, r.State)
		}
	}
	for id, last := range w.reported {
		if last == RelayDown || last == RelaySaturated {
			w.t.Fatalf("the last of %s was %s", id, last)
		}
	}
	for _, r := range w.sim.state.regions {
		if r.damper.state() != Up || r.damper.held != nil {
			w.t.Fatalf("the last of region %s was %s", r.ID, r.damper.state())
		}
	}
}
