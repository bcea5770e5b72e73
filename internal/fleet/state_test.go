package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/test/scripts"
)

// TestState runs scripts. Each begins with the file of its first line and a fleet that
// nobody has heard from; the commands are those of script.run. Lines that begin with a
// time are alerts.
func TestState(t *testing.T) {
	scripts.Run(t, "testdata/state/*.txt", func(t *testing.T) func(string) string {
		s := &script{t: t}
		return func(question string) string {
			s.out.Reset()
			for line := range strings.Lines(question) {
				if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
					s.run(words[0], words[1:])
				}
			}
			return s.out.String()
		}
	})
}

type script struct {
	t   *testing.T
	sim *sim
	out strings.Builder
}

func (s *script) say(format string, args ...any) { fmt.Fprintf(&s.out, format+"\n", args...) }

func (s *script) run(command string, words []string) {
	switch command {
	case "fleet": // of a file
		s.sim = newSim(s.t, load(s.t, words[0]), func(now time.Time, a Alert) {
			s.say("%v %s", now.Sub(begin), describe(a))
		})
	case "replace": // by a file
		s.sim.follow(load(s.t, words[0]))
		s.sim.tell(s.sim.state.Replace(s.sim.now, s.sim.file))
	case "start": // agents, as new processes
		for _, id := range s.all(words) {
			s.sim.start(id)
		}
	case "kill": // agents
		for _, id := range s.all(words) {
			s.sim.agents[id].on = false
		}
	case "run": // for a time
		s.sim.run(s.duration(words[0]))
	case "sleep": // the API does, for a time
		s.sim.sleep(s.duration(words[0]))
	case "restart": // the API
		s.sim.restart()
	case "backup": // of the store
		s.sim.backup()
	case "restore": // that, as the API starts
		s.sim.restore()
	case "cordon", "uncordon": // nodes
		for _, id := range words {
			s.sim.cordon(id, command == "cordon")
		}
	case "report": // what a node says from now on
		set(s.t, s.sim.agents[words[0]], words[1:])
	case "links": // relays report the links of their lists, those to or from these nodes, or named a>b, as down
		s.links(words)
	case "check": // an edge from outside, until its health is asked for again
		s.sim.state.OfferTo(s.sim.now, selection.Viewer{}) // only then it is looked at
		s.sim.state.Checks(s.sim.now)
		s.sim.state.Checked(words[0], words[1] == "ok")
	case "issue": // a scope file
		rev, _ := strconv.ParseUint(words[0], 10, 64)
		s.sim.state.Issued(rev)
	case "events", "headline", "nodes", "offer", "mesh", "origins", "peers", "regions":
		s.show(command, words)
	default:
		s.t.Fatalf("no command %s", command)
	}
}

func (s *script) links(down []string) {
	for id, a := range s.sim.agents {
		b := &a.beat
		b.Links, b.RelayLinks, b.RelayTrouble = nil, new(0), ""
		list, _ := s.sim.state.Mesh(s.sim.state.nodes[id].URL)
		for _, p := range list {
			up := !slices.Contains(down, id) && !slices.Contains(down, p.ID) && !slices.Contains(down, id+">"+p.ID)
			b.Links = append(b.Links, heartbeat.PeerLink{URL: p.URL, Up: up})
			if up {
				*b.RelayLinks++
			} else {
				b.RelayTrouble = cmp.Or(b.RelayTrouble, "no link to "+p.ID)
			}
		}
	}
}

func (s *script) all(words []string) []string {
	if len(words) == 0 {
		return s.sim.ids()
	}
	return words
}

func (s *script) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

func (s *script) show(what string, words []string) {
	switch what {
	case "nodes": // those that are not up
		for _, r := range s.sim.state.Overview(s.sim.now).Regions {
			for _, n := range r.Nodes {
				if n.Status != Up {
					s.say("%s", strings.TrimSpace(fmt.Sprintf("%s %s for %ds %s", n.ID, n.Status, n.Since, n.Reason)))
				}
				if n.Warning != "" {
					s.say("%s warns: %s", n.ID, n.Warning)
				}
			}
		}
	case "events": // what happened, the newest first
		s.say("%s", tale(s.sim.state, s.sim.now))
	case "headline":
		o := s.sim.state.Overview(s.sim.now)
		s.say("%s (%s)", o.Headline(), o.Hopes())
	case "offer":
		offer := s.sim.state.Offer(s.sim.now)
		var ids []string
		for _, r := range offer.Relays {
			ids = append(ids, r.ID)
		}
		s.say("offer %s degraded=%v", strings.Join(ids, " "), offer.Degraded)
	case "regions":
		doc := s.sim.state.Status(s.sim.now)
		line := "fleet " + string(doc.State)
		for _, r := range doc.Regions {
			line += fmt.Sprintf(", %s %s %d/%d", r.ID, r.State, r.EdgesUp, r.Edges)
		}
		s.say("%s", line)
	case "origins": // for publishers, who may name a region
		var ids []string
		entry := s.sim.state.OriginsNear(strings.Join(words, ""))
		for _, r := range entry.All {
			ids = append(ids, r.ID)
		}
		s.say("origins %s; source %s", strings.Join(ids, " "), strings.TrimSuffix(entry.One.ID+"; "+entry.Ignored, "; "))
	case "mesh": // of some nodes, or all
		for _, id := range s.all(words) {
			list, _ := s.sim.state.Mesh(s.sim.state.nodes[id].URL)
			for _, p := range list {
				line := fmt.Sprintf("%s dials %s for %d, back %d", id, p.ID, p.Cost, p.Egress)
				if p.Spare {
					line += ", spare"
				}
				if p.Upstream {
					line += ", upstream"
				}
				if p.Capacity > 0 {
					line += fmt.Sprintf(", %d bit/s", p.Capacity)
				}
				s.say("%s", line)
			}
		}
	case "peers":
		list, ok := s.sim.state.Peers(words[0])
		if !ok {
			s.say("not a relay of the fleet")
			return
		}
		s.say("peers %v", list)
	}
}

// set changes fields of a beat: key=value.
func set(t *testing.T, a *agent, words []string) {
	b := &a.beat
	for _, word := range words {
		key, text, _ := strings.Cut(word, "=")
		v, _ := strconv.ParseFloat(text, 64)
		switch key {
		case "relay":
			b.RelayOK = text == "ok"
		case "key":
			b.KeyRefused = text == "refused"
		case "url":
			b.RelayURL = text
		case "link":
			links := map[string]int{"refused": 0, "ok": 1, "some": 1}[text]
			b.RelayTrouble, b.RelayLinks = map[string]string{"refused": "no link to x: refused", "some": "no link to y: refused"}[text], &links
		case "links":
			n := int(v)
			b.RelayLinks = &n
		case "list":
			b.RelayTrouble = map[string]string{
				"unknown": "no list of peers: server answered 404 Not Found: " + NoSuchRelay,
				"denied":  "no list of peers: server answered 401 Unauthorized: the credential for this call is missing or wrong",
			}[text]
		case "clock":
			a.skew, _ = time.ParseDuration(text)
		case "certificate":
			b.RelayCertificate = map[string]string{"old": "ended yesterday"}[text]
		case "names":
			b.RelayCertNames = strings.Split(text, ",")
		case "refuses":
			b.RelayRefuses = map[string]string{"yes": "limits.sessions is reached", "draining": "it is shutting down"}[text]
		case "restarting":
			b.Restarting = text == "yes"
		case "cpu":
			b.CPU = &v
		case "mem":
			b.Mem = &v
		case "busy":
			b.Admission = &heartbeat.Admission{Enabled: true, Busy: v, Saturated: v > 0.85}
		case "scopes":
			b.ScopeRev = uint64(v)
		case "full": // the disk
			b.ScopeTrouble = map[string]string{"yes": "no space left on device"}[text]
		case "sessions":
			b.Sessions = int(v)
		case "publishes":
			b.Publishers = make(map[string]int)
			for name := range strings.SplitSeq(text, ",") {
				if name != "" {
					b.Publishers[name]++
				}
			}
		default:
			t.Fatalf("no field %s", key)
		}
	}
}
