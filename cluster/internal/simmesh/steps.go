package simmesh

import (
	"cmp"
	"slices"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
)

// listPoll is longer than the interval at which relays read their connect_api.
const listPoll = 32 * time.Second

// plan schedules a step.
func (j *judge) plan(s simscript.Step) {
	j.unfinished++
	j.schedule(s.At, func() {
		synctest.Wait()
		j.trace("begin: %v", s)
		j.endPeriod()
		if s.Verb == "term" {
			j.terminate(s)
			return
		}
		j.planEnd(s, j.perform(s))
	})
}

// planEnd schedules the end of a step that has begun, if it has one.
func (j *judge) planEnd(s simscript.Step, end func()) {
	if end == nil || !s.Has("for") {
		j.unfinished--
		return
	}
	j.schedule(j.now()+s.Duration("for", 0), func() {
		j.trace("end: %v", s)
		j.endPeriod()
		end()
		j.unfinished--
	})
}

// perform begins a step, and returns what ends it, or nil.
func (j *judge) perform(s simscript.Step) (end func()) {
	switch s.Verb {
	case "pub":
		p := j.addPublisher(s)
		return func() { j.lastFault = j.now(); p.disconnect() }
	case "view":
		return j.addViewer(s).disconnect
	case "write":
		j.writeAll(s.Target)
	case "uplink":
		if len(j.publishers) > 0 {
			return j.impair(s, &j.publishers[0].uplink)
		}
	case "kill":
		if r := j.m.Relay(s.Target); r.up() {
			return j.kill(r, s)
		}
	case "isolate", "busy":
		var lines []*faultyLine
		for _, l := range j.links {
			if l.side(j.m.Relay(s.Target)) >= 0 {
				lines = append(lines, &l.faultyLine)
			}
		}
		return j.impair(s, lines...)
	case "cordon":
		return j.cordon(s)
	case "tariff":
		j.setTariff(s)
	case "killapi":
		return j.killAPI()
	case "audit":
		j.audit()
	case "expect":
		j.checkExpectation(s)
	case "dump":
		j.dump()
	default:
		return j.performOnLink(s, j.between(j.m.Relay(s.Names()[0]), j.m.Relay(s.Names()[1])))
	}
	return nil
}

func (j *judge) performOnLink(s simscript.Step, l *scriptLink) (end func()) {
	switch s.Verb {
	case "idle":
		if n := l.Subscriptions(); n > 0 {
			j.fail(Expect, "%v has %d subscriptions, want none", l, n)
		}
	case "price":
		l.cost = cmp.Or(s.Args["cost"], "1")
		j.relist(l)
	case "renew":
		l.renewals++
		j.relist(l)
	case "unlist":
		j.lastFault = j.now()
		l.unlisted++
		j.relist(l)
		return func() { l.unlisted--; j.relist(l) }
	default:
		return j.impair(s, &l.faultyLine)
	}
	return nil
}

// relist hands a changed entry to the relay that dials.
func (j *judge) relist(l *scriptLink) {
	l.from.follow()
	if j.m.api {
		j.listsRead = j.now() + listPoll
	}
}

func (j *judge) kill(r *Relay, s simscript.Step) (restart func()) {
	j.lastFault = j.now()
	r.Crash()
	return func() {
		id := r.id
		if !s.On("sameid") {
			id += 1 << 32
		}
		j.names[id], j.lastRepair = r.name, j.now()
		r.Restart(id)
	}
}

// terminate shuts a relay down gracefully. The step's duration counts from the exit.
func (j *judge) terminate(s simscript.Step) {
	r, began := j.m.Relay(s.Target), j.now()
	if !r.up() {
		j.planEnd(s, nil)
		return
	}
	j.lastFault = began
	r.beginShutdown()
	j.every(began+drainPoll, drainPoll, func() bool {
		took := j.now() - began
		if took < drainTimeout && !r.drained() {
			return true
		}
		j.trace("%s exits", r.name)
		if took > j.settings.Duration("drain", never) {
			j.fail(SlowDrain, "%s took %s to drain", r.name, seconds(took))
		}
		r.stop()
		j.schedule(j.now()+sampleEvery, func() { j.planEnd(s, j.kill(r, s)) }) // once its last packets have left
		return false
	})
}

func (j *judge) checkExpectation(s simscript.Step) {
	r := j.m.Relay(s.Target)
	for _, path := range j.paths {
		if via := r.Via(path); s.Has("via") && via != s.Args["via"] {
			j.fail(Expect, "%s pulls from %q, want %s", r.name, via, s.Args["via"])
		}
	}
	if !s.Has("pub") {
		return
	}
	var got []int
	for _, v := range j.viewers {
		if v.relay() == r {
			got = append(got, v.readers[0].publisher)
		}
	}
	if want := s.Int("pub", 0); !slices.Equal(slices.Compact(got), []int{want}) {
		j.fail(Expect, "the viewers at %s do not all watch P%d", r.name, want)
	}
}
