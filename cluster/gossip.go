package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
)

// adverts holds this relay's own announcement and a watcher for those of others. Both are nil without Mesh.
type adverts struct {
	own  *moq.Announcement
	seen *moq.Watcher
}

func (a adverts) changed() <-chan struct{} {
	if a.seen == nil {
		return nil
	}
	return a.seen.Changed()
}

func (a adverts) close() {
	if a.seen != nil {
		a.seen.Close()
	}
	if a.own != nil {
		a.own.Withdraw()
	}
}

// advertise announces this relay and starts watching others.
func (c *Cluster) advertise() (a adverts) {
	if !c.cfg.Mesh {
		return a
	}
	path, err := peers.AdvertPath(c.cfg.Node)
	if err != nil { // check has parsed the same URL
		panic("cluster: node that was checked: " + err.Error())
	}
	a.seen = c.cfg.Origin.Watch(peers.Prefix, moq.Reader{Hidden: true})
	a.own = c.cfg.Origin.Publish(path, moq.NewBroadcast(c.cfg.Origin.Cache(), nil))
	path, _, _ = strings.Cut(path, "?") // query strings do not belong in logs
	c.cfg.Log.Info("advertising cluster node URL", "node", string(c.own), "path", path)
	return a
}

// takeAdverts processes changed announcements.
func (c *Cluster) takeAdverts(a adverts) {
	for {
		ev, ok := a.seen.Next()
		if !ok {
			return
		}
		c.takeAdvert(ev, time.Now())
	}
}

// takeAdvert processes one change. Announcements come from peers only: see Restrict.
func (c *Cluster) takeAdvert(ev moq.Event, now time.Time) {
	switch {
	case ev.Change != moq.Ended && ev.Route.Peer.IsLocal(): // our own
	case ev.Change == moq.Ended:
		c.mu.Lock()
		c.adverts.Withdraw(now, ev.Path)
		c.mu.Unlock()
	default:
		c.mu.Lock()
		e, err := c.adverts.Announce(ev.Path, peers.Route{Hops: ev.Route.Hops, Cost: ev.Route.Warm})
		c.lost.Remove(e.Key)
		twin, ok := c.adverts.Twin(e.Key)
		c.mu.Unlock()
		if err != nil {
			c.refuseAdvert(err, now)
		} else if ok {
			c.reportSharedID(e.Key, twin, ev.Route.Hops[0])
		}
	}
}

func (c *Cluster) refuseAdvert(err error, now time.Time) {
	if errors.Is(err, peers.ErrFull) {
		c.cfg.Counters.AdvertsFull.Add(1)
		if n, ok := c.refusedAdverts.Allow(now, "full", ""); ok {
			c.cfg.Log.Error("too many cluster advertisements; ignoring further ones", "repeats", n)
		}
		return
	}
	c.cfg.Counters.AdvertsInvalid.Add(1)
	if n, ok := c.refusedAdverts.Allow(now, "invalid", ""); ok {
		c.cfg.Log.Warn("invalid gossiped cluster peer URL; ignoring update", "err", err, "repeats", n)
	}
}

// discoversLocked reports whether we dial discovered relays. A relay without configured peers waits to be dialled.
func (c *Cluster) discoversLocked() bool { return len(c.static) > 0 || c.api.Load() != nil }

// discoveredLocked returns the discovered relays that we have to dial. One that has dialled us is left out: a second
// session would bypass the settings of its entry.
func (c *Cluster) discoveredLocked() (list []peers.Entry) {
	if !c.discoversLocked() {
		return nil
	}
	for _, n := range c.adverts.Nodes() {
		if peers.Dials(c.own, n.Key) && !c.neighbours.hasInbound(n.Route.Origin()) {
			list = append(list, n.Entry)
		}
	}
	return list
}

// sweep drops relays that have been gone for a while. Without any link nobody is dropped: we are the one who is gone.
func (c *Cluster) sweep() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.up == 0 {
		return
	}
	now, before := time.Now(), c.adverts.Nodes()
	dropped := c.adverts.Sweep(now)
	for _, n := range before {
		_, gone := slices.BinarySearch(dropped, n.Key)
		if gone && peers.Dials(c.own, n.Key) {
			c.lost.Add(now, n.Entry)
		}
	}
}

// Limits for a peer that announces an endless number of relays. After an initial burst, everything caused by gossip is
// delayed, but nothing is dropped except log lines.
const (
	gossipRounds, gossipRoundBurst = 4, 20  // batches of announcements processed in a second
	gossipDials, gossipDialBurst   = 5, 100 // dials in a second of relays known from gossip only that have never been reached
	gossipLines, gossipLineBurst   = 1, 500 // log lines in a second about relays that appear, leave or share an id
)

// gossipLimits are the rate limiters for that.
type gossipLimits struct {
	rounds, dials *rate.Limiter
	lines         throttle.Lines
}

func newGossipLimits() gossipLimits {
	return gossipLimits{
		rate.NewLimiter(gossipRounds, gossipRoundBurst),
		rate.NewLimiter(gossipDials, gossipDialBurst),
		throttle.Lines{Every: time.Second / gossipLines, Burst: gossipLineBurst},
	}
}

// gossipOnly reports whether a peer is known from gossip only.
func (c *Cluster) gossipOnly(k peers.Key) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	owners := c.set.Owners(k)
	return len(owners) > 0 && owners[0] == peers.Gossip
}

// begin dials, unless the rate limit for relays known from gossip only is reached. Then it tries again in a second or
// two.
func (l *link) begin(ctx context.Context) {
	if l.everUp || !l.c.gossipOnly(l.key) || l.c.gossipLimits.dials.Allow() {
		l.dial(ctx)
		return
	}
	l.c.cfg.Counters.Crowded.Add(1)
	l.retry.Reset(time.Second + time.Duration(l.c.cfg.random()*float64(time.Second)))
}
