package simmesh

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// clientDelay is the latency between the clients of a script and their relays.
const clientDelay = 5 * time.Millisecond

// scriptClient is a publisher or viewer of a script. It reconnects like the real programs.
type scriptClient struct {
	member
	step     simscript.Step
	relays   []*Relay // the best first
	sessions *client.Relays
	uplink   faultyLine
	left     bool
	// healthySince has the relays with which it has a session and no fault.
	healthySince map[*Relay]time.Duration
}

func (j *judge) connect(s simscript.Step, id uint64, role lite.Role) *scriptClient {
	c := &scriptClient{step: s, healthySince: map[*Relay]time.Duration{}}
	c.origin = moq.NewOrigin(id, moq.NewCache(0))
	if role == lite.RolePublisher {
		c.fetched = new(fetchLog)
	}
	for _, name := range s.Names() {
		c.relays = append(c.relays, j.m.Relay(name))
	}
	own := &sockets{line: simlink.Line{Delay: clientDelay}}
	c.uplink = faultyLine{delay: clientDelay, apply: own.set}
	c.sessions = j.m.keepConnected(&c.member, s.Names(), own, client.Config{
		Versions: j.versions(s.Args), Role: role, Counters: new(session.Counters),
	})
	return c
}

func (c *scriptClient) disconnect() {
	if c.step.On("crash") {
		c.uplink.faults = append(c.uplink.faults, &simscript.Step{Verb: "cut"})
		c.uplink.apply(c.uplink.line())
	}
	c.left = true
	c.leave()
}

func (c *scriptClient) updateHealth(now time.Duration) {
	open := c.sessions.Sessions()
	for _, r := range c.relays {
		served := slices.ContainsFunc(open, func(s *client.Client) bool { return r.serves(s.Conn()) })
		_, known := c.healthySince[r]
		switch {
		case c.left || !served || !r.up() || !c.uplink.clean(now):
			delete(c.healthySince, r)
		case !known:
			c.healthySince[r] = now
		}
	}
}

// relay returns the best relay with which the client has a healthy session, or nil.
func (c *scriptClient) relay() *Relay {
	for _, r := range c.relays {
		if _, ok := c.healthySince[r]; ok {
			return r
		}
	}
	return nil
}
