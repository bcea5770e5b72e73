package fleet

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

var begin = time.Date(2026, 11, 1, 19, 17, 10, 0, time.UTC)

// testingT is what sim needs of a *testing.T or a *rapid.T.
type testingT interface {
	Fatal(...any)
	Fatalf(string, ...any)
}

// sim is a state, its caller and the agents that beat.
type sim struct {
	t       testingT
	now     time.Time
	state   *State
	file    *File
	agents  map[string]*agent
	sorted  []string
	heard   func(time.Time, Alert)
	cordons map[string]bool
	saved   []Alert // in the backup
}

// agent beats every heartbeat while on.
type agent struct {
	on   bool
	skew time.Duration // its clock is ahead by this
	next time.Time
	beat heartbeat.Beat
}

func newSim(t testingT, f *File, heard func(time.Time, Alert)) *sim {
	s := &sim{t: t, now: begin, agents: make(map[string]*agent), heard: heard, cordons: make(map[string]bool)}
	s.state = NewState(begin, f)
	s.follow(f)
	return s
}

// follow makes agents for the nodes of a file, and leaves those of others.
func (s *sim) follow(f *File) {
	s.file = f
	for _, r := range f.Regions {
		for _, n := range r.nodes() {
			if s.agents[n.ID] == nil {
				s.agents[n.ID] = &agent{beat: heartbeat.Beat{Node: n.ID, RelayOK: true, Instance: "1"}}
			}
		}
	}
}

func (s *sim) tell(alerts []Alert) {
	for _, a := range alerts {
		s.heard(s.now, a)
	}
}

// ids are those of the agents, in order.
func (s *sim) ids() []string {
	if len(s.sorted) != len(s.agents) {
		s.sorted = slices.Sorted(maps.Keys(s.agents))
	}
	return s.sorted
}

func (s *sim) start(id string) {
	a := s.agents[id]
	a.on, a.next, a.beat.Seq = true, s.now, 0
	a.beat.Instance += "1"
	s.beat(a)
}

// run lets time pass: agents beat, and the state is called when it asks for it.
func (s *sim) run(d time.Duration) {
	end := s.now.Add(d)
	for {
		at, who := s.state.Next(), ""
		for _, id := range s.ids() {
			if a := s.agents[id]; a.on && (at.IsZero() || a.next.Before(at)) {
				at, who = a.next, id
			}
		}
		if at.IsZero() || at.After(end) {
			s.now = end
			return
		}
		if at.After(s.now) {
			s.now = at
		}
		if who == "" {
			s.tell(s.state.Advance(s.now))
			if next := s.state.Next(); !next.IsZero() && !next.After(s.now) {
				s.t.Fatalf("Next stays at %v after Advance", next.Sub(begin))
			}
			continue
		}
		s.beat(s.agents[who])
	}
}

func (s *sim) beat(a *agent) {
	a.next = s.now.Add(s.file.Heartbeat)
	a.beat.Seq++
	a.beat.At = s.now.Add(a.skew)
	alerts, err := s.state.Beat(s.now, a.beat)
	if err != nil && s.state.nodes[a.beat.Node] != nil {
		s.t.Fatal(err)
	}
	s.tell(alerts)
}

// sleep is a time in which the API does not run. It does not end within the short one
// after something was due in which that cannot be told from a busy machine.
func (s *sim) sleep(d time.Duration) {
	s.now = s.now.Add(d)
	if late := s.now.Sub(s.state.Next()); late >= 0 && late <= stalled {
		s.now = s.now.Add(stalled + 1)
	}
}

// restart is a new process of the API.
func (s *sim) restart() {
	past := s.state.Overview(s.now).Alerts
	slices.SortFunc(past, func(a, b Alert) int { return strings.Compare(a.ID(), b.ID()) }) // in no order of use
	publishing := s.state.Publishing()
	var memory Memory
	if text, err := json.Marshal(s.state.Memory()); err != nil || json.Unmarshal(text, &memory) != nil {
		s.t.Fatal(string(text), err)
	}
	s.state = NewState(s.now, s.file)
	s.state.Remember(memory, past)
	s.state.Resume(s.now, s.now, publishing)
	for id, on := range s.cordons {
		if err := s.state.Cordon(s.now, id, on); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *sim) backup() { s.saved = s.state.Overview(s.now).Alerts }

// restore is a new process of the API with the store of the last backup.
func (s *sim) restore() {
	s.state = NewState(s.now, s.file)
	s.state.Restored(s.now)
	s.state.Recall(s.saved)
	s.state.Resume(s.now, time.Time{}, nil)
}

func (s *sim) cordon(id string, on bool) {
	s.cordons[id] = on
	if err := s.state.Cordon(s.now, id, on); err != nil {
		s.t.Fatal(err)
	}
	s.run(0)
}

func describe(a Alert) string {
	text := string(a.Type)
	for _, word := range []string{a.Scope, a.Node} {
		if word != "" {
			text += " " + word
		}
	}
	if a.Node == "" {
		text += " " + a.Region
	}
	if a.Reason != "" {
		text += ": " + a.Reason
	}
	if a.LastHeartbeat != nil {
		text += fmt.Sprintf(", last beat %ds ago", *a.LastHeartbeat)
	}
	if a.Count != 0 {
		text += fmt.Sprintf(", %d changes", a.Count)
	}
	if a.Seq != 0 {
		text += fmt.Sprintf(" #%d", a.Seq)
	}
	return text
}
