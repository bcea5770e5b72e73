package simmesh

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// member is a client of a relay.
type member struct {
	origin  *moq.Origin
	served  session.Counters // of the relay's end of the session
	fetched *fetchLog        // nil unless it is the publisher of a script
	socket  *simlink.Host
	client  *client.Client
	leave   func() // closes the session and waits for its end
}

// attach connects a client to a relay.
func (m *Mesh) attach(to *Relay, o *moq.Origin, role lite.Role) *member {
	m.t.Helper()
	m.clients++
	c := &member{origin: o}
	at := fmt.Sprintf("10.1.%d.%d:1", m.clients>>8, m.clients&0xff)
	c.socket = m.net.Host(at, simlink.Line{Delay: m.latency})
	m.admit(at, c)
	s, err := client.Dial(m.t.Context(), to.url(), client.Config{
		Versions: m.speaks, Origin: c.origin, Role: role, Limits: m.limits(),
		Dial: m.dialConfig(func() net.PacketConn { return c.socket }),
	})
	if err != nil {
		m.t.Fatal(err)
	}
	c.client = s
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Run(ctx)
	}()
	c.leave = func() { stop(); <-done }
	m.t.Cleanup(c.leave)
	return c
}

// Client connects a client to a relay, for a test that publishes or reads by itself.
func (m *Mesh) Client(at string, role lite.Role) (*moq.Origin, *client.Client) {
	m.t.Helper()
	c := m.attach(m.Relay(at), moq.NewOrigin(1<<52+uint64(m.clients), moq.NewCache(0)), role)
	return c.origin, c.client
}

// Ask has a client subscribe to a track, and returns how the subscription ended and after what
// time, a minute at most.
func (m *Mesh) Ask(at, path, track string) (time.Duration, error) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
	defer cancel()
	c := m.attach(m.Relay(at), moq.NewOrigin(1<<51, moq.NewCache(0)), lite.RoleSubscriber)
	defer c.leave()
	w := c.origin.Watch(path, moq.Reader{})
	defer w.Close()
	ev, err := w.Wait(ctx)
	if err != nil {
		m.t.Fatalf("%s does not announce %s", at, path)
	}
	start := time.Now()
	s, err := ev.Broadcast.Subscribe(moq.TrackKey{Name: track}, moq.SubscribeOptions{}, nil)
	if err == nil {
		defer s.Close()
		_, _, err = s.NextGroup(ctx)
	}
	return time.Since(start), err
}
