package simmesh

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// listenPort is where relays listen.
const listenPort = 4443

// Relay is one relay of a mesh.
type Relay struct {
	m         *Mesh
	name      string
	number    int
	cacheAge  time.Duration // cache.duration; 0 = no limit
	unprobed  bool          // as with cluster.probes = false
	list      peerList
	listCache string // cluster.connect_api_cache

	// The rest is reset when the relay is restarted.
	id         uint64
	maxHops    int
	origin     *moq.Origin
	cluster    *cluster.Cluster
	listenHost *simlink.Host // where it listens; nil while it does not run
	stop       context.CancelFunc
	running    *sync.WaitGroup
	silent     atomic.Bool
	draining   atomic.Bool

	mu       sync.Mutex // guards what follows
	ports    int
	sessions []session.Engine // that others dialled
	switches []moq.Switch
}

// renew resets the relay's state.
func (r *Relay) renew(id uint64) {
	r.id = id
	r.origin = moq.NewRoutedOrigin(route.Config{Self: id, MaxHops: r.maxHops}, moq.NewCache(0))
	r.cluster = nil
	r.origin.OnSwitch(func(s moq.Switch) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.switches = append(r.switches, s)
	})
}

// Name returns the relay's name, as in the names of links.
func (r *Relay) Name() string { return r.name }

// ID returns the relay's hop id.
func (r *Relay) ID() uint64 { return r.id }

// Origin returns the relay's origin. A restart creates a new one.
func (r *Relay) Origin() *moq.Origin { return r.origin }

// Switches returns the changes of routes that the relay has reported.
func (r *Relay) Switches() []moq.Switch {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.switches)
}

// Bound limits the hop lists that the relay accepts and announces. Call it before Mesh.Start.
func (r *Relay) Bound(maxHops int) {
	r.maxHops = maxHops
	r.renew(r.id)
}

func (r *Relay) address(port int) string {
	return fmt.Sprintf("10.0.%d.%d:%d", r.number>>8, r.number&0xff, port)
}

func (r *Relay) url() string { return "moqt://" + r.address(listenPort) + "/" }

// port returns a free port.
func (r *Relay) port() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ports++
	return 10_000 + r.ports
}

// start starts listening and dialling.
func (r *Relay) start() {
	r.m.t.Helper()
	r.draining.Store(false)
	r.origin.Cache().SetMaxAge(r.cacheAge)
	if r.unprobed {
		r.origin.TrustLinks()
	}
	if r.m.protect {
		r.origin.Protect(func(string) bool { return true })
	}
	var err error
	r.cluster, err = cluster.New(r.clusterConfig())
	r.m.check(err)
	r.listenHost = r.m.net.Host(r.address(listenPort), simlink.Line{})
	l, err := transport.Listen(r.listenHost, r.listenConfig())
	r.m.check(err)
	ctx, stop := context.WithCancel(context.Background())
	r.stop, r.running = stop, new(sync.WaitGroup)
	r.running.Go(func() { l.Serve(ctx, r.serve) })
	r.running.Go(func() { r.cluster.Run(ctx) })
	r.running.Go(func() { session.Keep(ctx, r.origin) })
	r.running.Go(func() {
		for timing.Sleep(ctx, time.Second) == nil {
			r.origin.Cache().Advance(time.Now())
		}
	})
}

func (r *Relay) log() *slog.Logger { return r.m.log.With("node", r.name) }

// alive reports whether the relay runs.
func (r *Relay) alive() bool { return r.listenHost != nil }

// up reports whether the relay runs and is not shutting down.
func (r *Relay) up() bool { return r.alive() && !r.draining.Load() }

// entries returns the peers that the relay dials.
func (r *Relay) entries() (list []peers.Entry) {
	r.m.t.Helper()
	for _, l := range r.m.links {
		if l.from == r && l.unlisted == 0 && !l.onDemand {
			e, err := l.entry()
			if err != nil {
				r.m.t.Fatal(err)
			}
			list = append(list, e)
		}
	}
	return list
}

// follow applies changed settings of links.
func (r *Relay) follow() {
	r.m.t.Helper()
	switch {
	case r.m.trees: // the API updates all lists when it plans
	case r.m.api:
		r.m.check(r.list.set(r.entries()))
	default:
		r.m.check(r.cluster.SetStatic(r.entries()))
	}
}

// Stop ends the relay normally: peers and clients are notified.
func (r *Relay) Stop() {
	if r.listenHost == nil {
		return
	}
	r.stop()
	r.running.Wait()
	time.Sleep(2 * r.m.latency) // time to send the last messages
	r.crash()
}

// Crash ends the relay like a power failure: nobody is notified, and data sent last may be lost.
func (r *Relay) Crash() {
	if r.listenHost == nil {
		return
	}
	r.crash()
	r.stop()
}

// crash removes its sockets.
func (r *Relay) crash() {
	r.listenHost.Cut()
	r.listenHost = nil
	for _, l := range r.m.links {
		if side := l.side(r); side >= 0 {
			l.sockets[side].abandon()
		}
	}
}

// Restart starts the relay again, without its former state. id is its new hop id; 0 = the same.
func (r *Relay) Restart(id uint64) {
	r.m.t.Helper()
	r.Stop()
	r.running.Wait()
	if id == 0 {
		id = r.id
	}
	r.mu.Lock()
	r.sessions = nil
	r.mu.Unlock()
	r.renew(id)
	r.start()
}

// Drain asks everybody who connected to the relay to leave, and to use another one if that is not
// nil.
func (r *Relay) Drain(to *Relay) {
	uri := ""
	if to != nil {
		uri = to.url()
	}
	r.mu.Lock()
	sessions := slices.Clone(r.sessions)
	r.mu.Unlock()
	for _, s := range sessions {
		if err := s.Goaway(context.Background(), uri); err != nil {
			r.m.t.Error("goaway:", err)
		}
	}
	if to == nil {
		r.cluster.Leave()
	}
}

// Dismiss closes the sessions of all who dialled the relay.
func (r *Relay) Dismiss() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sessions {
		s.Close(session.CodeInternal, "")
	}
}

// dialled returns how many of the links that the relay dials are up.
func (r *Relay) dialled() (n int) {
	if r.listenHost == nil {
		return 0
	}
	for _, l := range r.cluster.Links() {
		if !l.Inbound && l.State == cluster.Connected {
			n++
		}
	}
	return n
}

// errNoLink: there is no link to that relay.
var errNoLink = errors.New("no link there")

// linkTo returns the link for a URL that the relay dials. After a redirect the URL belongs to
// another relay; its only link is used then.
func (r *Relay) linkTo(host string) (*Link, error) {
	var other *Link
	for _, l := range r.m.links {
		if (r.m.gossip || l.onDemand) && l.to == r && l.from.address(listenPort) == host {
			return l, nil
		}
		if l.from != r {
			continue
		}
		if l.to.address(listenPort) == host {
			return l, nil
		}
		other = l
	}
	if other == nil {
		return nil, errNoLink
	}
	return other, nil
}

// serve serves a peer or a client.
func (r *Relay) serve(ctx context.Context, in *transport.Incoming) {
	cfg := session.Config{Server: true, Setup: lite.Setup{Hop: r.id, Metrics: true, Objects: true}, Limits: r.m.limits(), Log: r.log()}
	cfg.Tracks, cfg.Ranges = true, true
	if r.m.shipped {
		cfg.Setup.Probe = lite.ProbeReport
	}
	conn := in.Conn
	l := r.m.linkOf(in.Conn.RemoteAddr())
	if l != nil {
		side := 1 // also after a redirect, when we are neither end
		if l.from == r {
			side = 0
		}
		conn, cfg.Counters = l.count(conn, side), &l.ends[side].Counters
	} else {
		c := r.m.memberAt(conn.RemoteAddr())
		cfg.Counters = &c.served
		if c.fetched != nil {
			conn = c.fetched.tap(r, conn, in.ALPN)
		}
	}
	s, err := session.Open(ctx, conn, in.ALPN, r.m.accepted(), cfg)
	if err != nil {
		return // cut off, or refused by the other side
	}
	setup, err := s.PeerSetup(ctx)
	if err != nil {
		return
	}
	if l != nil {
		leave, err := r.cluster.Join(cluster.Inbound{
			Remote: conn.RemoteAddr().String(), Setup: setup, Since: time.Now(), SetLinkCost: s.SetLinkCost,
		})
		if err != nil {
			s.Close(session.CodeUnauthorized, "")
			return
		}
		defer leave()
	}
	r.enter(s)
	defer r.exit(s)
	if r.draining.Load() {
		goaway(s)
	}
	s.Run(ctx, session.Access{Origin: r.origin, Peer: l != nil && !r.m.public, Reads: func() bool { return r.reads(ctx) }})
}

// Silence makes the relay ignore all requests for content from those who dialled it. It continues
// to announce.
func (r *Relay) Silence() { r.silent.Store(true) }

// reads permits a request for content. If the relay is silent, it waits until the relay stops.
func (r *Relay) reads(ctx context.Context) bool {
	if r.silent.Load() {
		<-ctx.Done()
	}
	return true
}

func (r *Relay) enter(s session.Engine) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessions = append(r.sessions, s)
}

func (r *Relay) exit(s session.Engine) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessions = slices.DeleteFunc(r.sessions, func(o session.Engine) bool { return o == s })
}
