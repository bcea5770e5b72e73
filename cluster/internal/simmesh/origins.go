package simmesh

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Spread ends the publisher's session, and connects it to several relays, the best first, as [client.Relays] does.
func (p *Publisher) Spread(relays ...string) {
	m := p.m
	m.t.Helper()
	p.leave()
	var urls []string
	for _, name := range relays {
		urls = append(urls, m.Relay(name).url())
	}
	m.clients++
	host, ports := fmt.Sprintf("10.1.%d.%d", m.clients>>8, m.clients&0xff), new(atomic.Int32)
	all, err := client.NewRelays(urls, client.Config{
		Versions: m.speaks, Origin: p.origin, Role: lite.RolePublisher, Limits: limits,
		Dial: transport.DialConfig{
			TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
			Listen: func(string) (net.PacketConn, error) {
				at := fmt.Sprintf("%s:%d", host, ports.Add(1))
				m.admit(at, p.member)
				return m.net.Host(at, simlink.Line{Delay: m.latency}), nil
			},
		},
	})
	if err != nil {
		m.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = all.Run(ctx, nil) }) // it ends with ctx
	p.leave = func() { stop(); running.Wait() }
	m.t.Cleanup(p.leave)
}
