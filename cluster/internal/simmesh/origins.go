package simmesh

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Spread ends the publisher's session, and connects it to several relays, the best first, as [client.Relays] does.
func (p *Publisher) Spread(relays ...string) {
	p.m.t.Helper()
	p.leave()
	uplink := &sockets{line: simlink.Line{Delay: p.m.latency}}
	p.m.keepConnected(p.member, relays, uplink, client.Config{Versions: p.m.speaks, Role: lite.RolePublisher})
}

// keepConnected connects a client to its relays, and reconnects it until it leaves.
func (m *Mesh) keepConnected(c *member, relays []string, uplink *sockets, cfg client.Config) *client.Relays {
	m.t.Helper()
	var urls []string
	for _, name := range relays {
		urls = append(urls, m.Relay(name).url())
	}
	m.clients++
	host, ports := fmt.Sprintf("10.1.%d.%d", m.clients>>8, m.clients&0xff), new(atomic.Int32)
	cfg.Origin = c.origin
	if !m.shipped {
		cfg.Limits = m.limits()
	}
	cfg.Dial = m.dialConfig(func() net.PacketConn {
		at := fmt.Sprintf("%s:%d", host, ports.Add(1))
		m.admit(at, c)
		return uplink.open(m.net, at)
	})
	all, err := client.NewRelays(urls, cfg)
	m.check(err)
	ctx, stop := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = all.Run(ctx, nil) }) // it ends with ctx
	c.leave = func() { stop(); running.Wait() }
	m.t.Cleanup(c.leave)
	return all
}
