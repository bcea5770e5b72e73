package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// Cluster manages the links of a relay. Create it with New.
type Cluster struct {
	cfg        Config
	own        peers.Key                // "" if Node is not set
	api        atomic.Pointer[peerList] // nil = there is no ConnectAPI
	apiMoved   chan struct{}            // api has been replaced; holds one signal
	wake       chan struct{}            // the static list has changed; holds one signal
	joined     chan struct{}            // an inbound session has begun or ended; holds one signal
	aliasFound chan struct{}            // a peer has turned out to be this relay; holds one signal
	identified chan struct{}            // the hop id of a peer that we dial has changed; holds one signal
	dns        dnsState
	trees      appliedTrees // belongs to Run

	neighbours neighbours

	leaving chan struct{} // closed by leave
	leave   func()

	running sync.WaitGroup // links, and the sources of peers

	mu         sync.Mutex // guards the following fields
	static     []peers.Entry
	set        *peers.Set
	adverts    *peers.Adverts
	lost       peers.Lost
	links      map[peers.Key]*link
	inbound    map[*Inbound]struct{}
	capacities map[uint64]uint64     // of inbound sessions in bit/s, by hop id
	dialled    map[*Dialled]struct{} // open sessions that we dialled
	up         int                   // number of links, in both directions
	alone      time.Time             // since when there is no link; zero = there is one, or Run has not started
	everUp     bool                  // there has been a link
	identities identities
	aliases    aliases

	gossipLimits   gossipLimits
	refusedAdverts throttle.Lines
}

// New validates cfg. Run dials.
func New(cfg Config) (*Cluster, error) {
	cfg = cfg.withDefaults()
	own, err := cfg.check()
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		cfg: cfg, own: own, static: cfg.Static, joined: make(chan struct{}, 1),
		aliasFound: make(chan struct{}, 1), aliases: make(aliases), identified: make(chan struct{}, 1),
		wake: make(chan struct{}, 1), apiMoved: make(chan struct{}, 1), dns: dnsState{changed: make(chan struct{}, 1)},
		set: peers.NewSet(own), adverts: peers.NewAdverts(),
		links: make(map[peers.Key]*link), inbound: make(map[*Inbound]struct{}), dialled: make(map[*Dialled]struct{}),
		leaving: make(chan struct{}), gossipLimits: newGossipLimits(), refusedAdverts: throttle.Lines{Every: time.Minute},
	}
	cfg.Origin.MonitorLinks()
	c.leave = sync.OnceFunc(func() { close(c.leaving) })
	if cfg.ConnectAPI != "" {
		list := &peerList{standIn: cfg.readListCache(own)}
		list.Source, err = cfg.list(own)
		c.api.Store(list)
	}
	return c, err
}

// PrepareConnectAPI checks another Config.ConnectAPI, and returns the function that puts it in force. The links stay as they are
// until the new list has been read.
func (c *Cluster) PrepareConnectAPI(location string) (commit func(), err error) {
	var list *peerList
	if location != "" {
		cfg := c.cfg
		cfg.ConnectAPI, list = location, new(peerList)
		list.Source, err = cfg.list(c.own)
		if err != nil {
			return nil, err
		}
	}
	return func() {
		if list != nil {
			list.standIn = c.listed()
		}
		c.api.Store(list)
		signal(c.apiMoved)
	}, nil
}

// SetStatic replaces Config.Static. Links that are no longer listed, and not wanted by another owner, are closed. An
// invalid list (see peers.Unique) changes nothing.
func (c *Cluster) SetStatic(list []peers.Entry) error {
	if _, err := peers.Unique(list, c.own); err != nil {
		return err
	}
	c.mu.Lock()
	c.static = slices.Clone(list)
	c.mu.Unlock()
	signal(c.wake)
	return nil
}

// signal wakes the reader of a channel that holds one signal.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run maintains the links until ctx ends, and returns its cause once they are closed. Run it once.
func (c *Cluster) Run(ctx context.Context) error {
	defer c.running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.begin()
	adverts := c.advertise()
	defer adverts.close()
	shown, api := c.cfg.Certificate(), c.watchList(ctx)
	if c.cfg.DNS != nil {
		c.running.Go(func() { c.pollDNS(ctx) })
	}
	c.follow(ctx, peers.Static)
	if api.list != nil {
		c.followList(ctx)
	}
	advertised, pause := adverts.changed(), stoppedTimer()
	defer pause.Stop()
	sweep, alarm := time.NewTicker(peers.Sweep), time.NewTicker(alarmEvery)
	defer sweep.Stop()
	defer alarm.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-c.wake:
			c.follow(ctx, peers.Static)
		case <-c.aliasFound:
			c.followAll(ctx)
		case <-c.joined:
			c.follow(ctx, peers.Gossip)
		case <-c.identified:
			c.followTrees()
		case <-c.dns.changed:
			c.follow(ctx, peers.DNS)
		case <-api.changed:
			api.changed = api.list.Changed()
			c.followList(ctx)
		case <-c.apiMoved:
			api.stop()
			api = c.watchList(ctx)
			c.followList(ctx)
		case <-api.look:
			if now, list := c.cfg.Certificate(), api.list; now != shown { // the old certificate may have been refused the list
				shown = now
				c.running.Go(func() { _ = list.Load(ctx) }) // errors are in the status
			}
		case <-advertised:
			c.takeAdverts(adverts)
			c.follow(ctx, peers.Gossip)
			if wait := c.gossipLimits.rounds.Reserve().Delay(); wait > 0 {
				advertised = nil
				pause.Reset(wait)
			}
		case <-pause.C:
			advertised = adverts.changed()
		case <-sweep.C:
			c.visitLost(ctx)
			c.sweep()
			c.findSharedIDs(time.Now())
			c.follow(ctx, peers.Gossip)
		case <-alarm.C:
			c.raiseAlarm(time.Now())
			if c.expireAliases(time.Now()) {
				c.followAll(ctx)
			}
		}
	}
}

func (c *Cluster) begin() {
	if len(c.cfg.Static) == 0 && c.api.Load() == nil && c.cfg.DNS == nil && !c.cfg.Mesh {
		c.cfg.Log.Info("no cluster peers configured; running standalone")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.up == 0 {
		c.alone = time.Now()
	}
}

// follow applies the peer list of one owner. It also applies that of gossip, which depends on whether there are other
// peers.
func (c *Cluster) follow(ctx context.Context, owner peers.Owner) {
	for _, a := range c.wishes(owner) {
		c.announceAction(a)
		c.act(ctx, a)
	}
}

// followAll applies the peer lists of all owners.
func (c *Cluster) followAll(ctx context.Context) {
	c.follow(ctx, peers.Static)
	c.follow(ctx, peers.DNS)
	if c.api.Load() != nil {
		c.follow(ctx, peers.API)
	}
}

// followList applies the list of ConnectAPI.
func (c *Cluster) followList(ctx context.Context) {
	c.follow(ctx, peers.API)
	c.limitInbound(c.listed().Inbound)
	if c.cfg.Protect != nil {
		c.cfg.Protect(c.listed().Protected)
	}
	c.followTrees()
}

func (c *Cluster) wishes(owner peers.Owner) (actions []peers.Action) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch owner {
	case peers.Static:
		actions = c.set.Replace(peers.Static, c.aliases.filter(c.static))
	case peers.API:
		actions = c.set.Replace(peers.API, c.aliases.filter(c.listed().Peers))
	case peers.DNS:
		actions = c.set.Replace(peers.DNS, c.aliases.filter(c.dns.list()))
	}
	return append(actions, c.set.Replace(peers.Gossip, c.aliases.filter(c.discoveredLocked()))...)
}

// act carries out a change of the wanted peers.
func (c *Cluster) act(ctx context.Context, a peers.Action) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := a.Entry.Key
	switch a.Kind {
	case peers.Dial:
		l := newLink(c, a.Entry)
		c.links[k] = l
		c.running.Go(func() { l.run(ctx) })
	case peers.Redial, peers.Reprice:
		c.links[k].order(a.Entry)
	case peers.Stop:
		close(c.links[k].unwanted)
		delete(c.links, k)
	}
}

// announceAction logs why a link is created, changed or closed. Peers in the configuration need no explanation.
func (c *Cluster) announceAction(a peers.Action) {
	if a.Owner == peers.Gossip {
		if _, ok := c.gossipLimits.lines.Allow(time.Now(), "", ""); !ok {
			return
		}
	}
	log := c.cfg.Log.With("peer", string(a.Entry.Key), "owner", a.Owner.String())
	switch {
	case a.Kind == peers.Dial && a.Owner == peers.API:
		log.Info("cluster.connect_api peer; dialing")
	case a.Kind == peers.Dial && a.Owner == peers.DNS:
		log.Info("cluster.dns peer; dialing")
	case a.Kind == peers.Dial && a.Owner == peers.Gossip:
		log.Info("discovered cluster peer; dialing")
	case a.Kind == peers.Redial && a.Handed:
		log.Info("cluster peer source changed; redialing")
	case a.Kind == peers.Redial && a.Owner == peers.Gossip:
		log.Info("cluster peer advertisement changed; redialing")
	case a.Kind == peers.Redial:
		log.Info("cluster peer settings changed; redialing")
	case a.Kind == peers.Reprice:
		log.Info("cluster peer cost changed", "cost", a.Entry.Cost.String())
	case a.Kind == peers.Stop:
		log.Info("cluster peer no longer wanted; closing")
	}
}

// Leave sends a GOAWAY to every peer that we have dialled or dial later. It does not wait. Peers that dialled us are
// told by whoever accepted them.
func (c *Cluster) Leave() { c.leave() }

// Idle reports whether no subscription runs over the sessions that we dialled, in either direction, including sessions
// that are being replaced.
func (c *Cluster) Idle() bool {
	c.mu.Lock()
	sessions := slices.Collect(maps.Keys(c.dialled))
	c.mu.Unlock()
	return !slices.ContainsFunc(sessions, func(d *Dialled) bool { return !d.Idle() })
}

// hold registers a session that we dialled, until release.
func (c *Cluster) hold(d *Dialled) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dialled[d] = struct{}{}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.dialled, d)
	}
}
