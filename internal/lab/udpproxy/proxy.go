// Package udpproxy puts an emulated network link in front of a UDP server, for benchmarks, tests and the demo. It
// needs no privileges.
//
// A [Proxy] forwards packets through two [Lane]s, which can be delayed, narrowed and cut while it runs. Like a NAT, it
// opens a socket towards the server for each client.
package udpproxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/gro"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
)

const (
	maxClients = 256     // sockets that use one proxy at a time
	readBuffer = 4 << 20 // bytes that a socket is asked to buffer; the system may grant fewer
)

// Config describes a proxy. Only Server is required.
type Config struct {
	Server string // address that packets are forwarded to
	Listen string // address that clients dial; "" = any port on loopback
	Source string // IP address that the server sees; "" = the system's choice

	Up, Down netpath.Shape // towards the server, and towards the clients
	Seed     uint64        // decides which packets are lost
	// PerClient gives each client its own lanes of these shapes, which cannot be changed later.
	PerClient bool
	// Share, if set, is another proxy whose lanes are used instead, so that both compete for one bottleneck.
	Share *Proxy
}

// Proxy is a UDP proxy in front of one server.
type Proxy struct {
	Up, Down           *Lane        // shared by all clients; nil with [Config.PerClient]
	UpBytes, DownBytes atomic.Int64 // delivered to the server, and to the clients

	cfg         Config
	front       *net.UDPConn
	server      *net.UDPAddr
	idleTimeout time.Duration              // after which a client may be evicted
	clients     map[netip.AddrPort]*client // owned by Run
	workers     sync.WaitGroup
}

// client is a socket that sends to the proxy.
type client struct {
	up       *Lane
	toServer func([]byte)
	evict    context.CancelFunc
	lastSeen time.Time
}

// Listen opens the port that clients dial. Call Run or Close afterwards.
func Listen(cfg Config) (*Proxy, error) {
	server, err := net.ResolveUDPAddr("udp", cfg.Server)
	if err != nil {
		return nil, err
	}
	front, err := net.ListenPacket("udp", cmp.Or(cfg.Listen, "127.0.0.1:0"))
	if err != nil {
		return nil, err
	}
	p := &Proxy{
		cfg: cfg, front: front.(*net.UDPConn), server: server,
		idleTimeout: time.Minute, clients: make(map[netip.AddrPort]*client),
	}
	_ = p.front.SetReadBuffer(readBuffer)
	if cfg.Share != nil {
		p.Up, p.Down = cfg.Share.Up, cfg.Share.Down
	} else if !cfg.PerClient {
		p.Up, p.Down = cfg.newLanes()
	}
	return p, nil
}

func (c Config) newLanes() (up, down *Lane) { return NewLane(c.Up, ^c.Seed), NewLane(c.Down, c.Seed) }

// Addr returns the address that clients dial.
func (p *Proxy) Addr() string { return p.front.LocalAddr().String() }

// Server returns the address that packets are forwarded to.
func (p *Proxy) Server() string { return p.server.String() }

// Bytes returns the bytes delivered in both directions.
func (p *Proxy) Bytes() int64 { return p.UpBytes.Load() + p.DownBytes.Load() }

// Cut calls [Lane.Cut] for both directions.
func (p *Proxy) Cut(d time.Duration) {
	p.Up.Cut(d)
	p.Down.Cut(d)
}

// Reshape calls [Lane.Reshape] for both directions.
func (p *Proxy) Reshape(s netpath.Shape) {
	p.Up.Reshape(s)
	p.Down.Reshape(s)
}

// Close closes the port, which ends Run. It may be called more than once.
func (p *Proxy) Close() { _ = p.front.Close() }

// Run forwards packets until ctx ends, and closes the proxy. As on any network, packets that cannot be sent are lost.
// It fails if more than 256 clients are active within a minute: evicting one would silently spoil a measurement.
func (p *Proxy) Run(ctx context.Context) error {
	defer p.workers.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	context.AfterFunc(ctx, p.Close)
	if p.cfg.Share == nil && !p.cfg.PerClient {
		p.runLanes(ctx, p.Up, p.Down)
	}
	buf := make([]byte, 64<<10)
	for {
		n, from, err := p.front.ReadFromUDPAddrPort(buf)
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil { // an ICMP error about a client that has left
			continue
		}
		c, err := p.clientAt(ctx, from)
		if err != nil {
			return fmt.Errorf("proxy to %s: %w", p.server, err)
		}
		c.lastSeen = time.Now()
		c.up.Send(buf[:n], c.toServer)
	}
}

func (p *Proxy) runLanes(ctx context.Context, up, down *Lane) {
	p.workers.Go(func() { up.Run(ctx) })
	p.workers.Go(func() { down.Run(ctx) })
}

// clientAt returns the client with an address. A new one gets its socket towards the server.
func (p *Proxy) clientAt(ctx context.Context, addr netip.AddrPort) (*client, error) {
	if c := p.clients[addr]; c != nil {
		return c, nil
	}
	if len(p.clients) == maxClients && !p.evictIdle() {
		return nil, fmt.Errorf("dialled from more than %d sockets", maxClients)
	}
	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: net.ParseIP(p.cfg.Source)}, p.server)
	if err != nil {
		return nil, err
	}
	_ = conn.SetReadBuffer(readBuffer)
	ctx, evict := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	up, down := p.Up, p.Down
	if p.cfg.PerClient {
		up, down = p.cfg.newLanes()
		p.runLanes(ctx, up, down)
	}
	p.workers.Go(func() { p.forwardReplies(conn, down, addr) })
	p.clients[addr] = &client{up: up, evict: evict, toServer: func(packet []byte) {
		p.UpBytes.Add(int64(len(packet)))
		_, _ = conn.Write(packet)
	}}
	return p.clients[addr], nil
}

// evictIdle removes one idle client, and reports whether there was one.
func (p *Proxy) evictIdle() bool {
	for addr, c := range p.clients {
		if time.Since(c.lastSeen) >= p.idleTimeout {
			c.evict()
			delete(p.clients, addr)
			return true
		}
	}
	return false
}

// forwardReplies sends the server's packets to a client until conn is closed.
func (p *Proxy) forwardReplies(conn *net.UDPConn, down *Lane, to netip.AddrPort) {
	toClient := func(packet []byte) {
		p.DownBytes.Add(int64(len(packet)))
		_, _ = p.front.WriteToUDPAddrPort(packet, to)
	}
	next := gro.Packets(conn)
	for {
		packet, err := next()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil { // otherwise the server is down, and may come back
			down.Send(packet, toClient)
		}
	}
}
