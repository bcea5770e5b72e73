package simmesh

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Link connects two relays.
type Link struct {
	m        *Mesh
	names    [2]string
	from, to *Relay       // from dials
	cost     string       // as in ?cost=; "" = the default
	back     string       // what to pays; "" = cost
	settings *peers.Entry // replace cost; nil = none
	capacity uint64
	window   uint64 // the dialling relay's flow control window, in bytes; 0 = the default
	renewals int
	upstream bool
	onDemand bool               // either end dials it, while a plan says so
	speaks   *protocol.Versions // nil = those of the mesh
	unlisted int                // reasons why from has no entry for it; gossip may still dial over it

	ends    [2]end     // what each relay received
	sockets [2]sockets // of the sessions that each relay dialled
}

// end counts what a relay received over a link, in all sessions.
type end struct {
	session.Counters
	starts, updates, ends atomic.Uint64
}

// Messages counts announcements.
type Messages struct {
	Starts, Updates, Ends uint64
}

// Total returns their number.
func (n Messages) Total() uint64 { return n.Starts + n.Updates + n.Ends }

func (n Messages) plus(o Messages) Messages {
	return Messages{n.Starts + o.Starts, n.Updates + o.Updates, n.Ends + o.Ends}
}

// Minus returns what was added since o.
func (n Messages) Minus(o Messages) Messages {
	return Messages{n.Starts - o.Starts, n.Updates - o.Updates, n.Ends - o.Ends}
}

func (n Messages) String() string {
	return fmt.Sprintf("%d (%d starts, %d updates, %d ends)", n.Total(), n.Starts, n.Updates, n.Ends)
}

func parseLink(spec string) (*Link, error) {
	ends, cost, _ := strings.Cut(spec, ":")
	from, to, ok := strings.Cut(ends, "-")
	if !ok || from == "" || to == "" || from == to {
		return nil, fmt.Errorf("link %q is not of the form a-b or a-b:10", spec)
	}
	return &Link{names: [2]string{from, to}, cost: cost}, nil
}

// String is the link's name, such as "a-b".
func (l *Link) String() string { return l.names[0] + "-" + l.names[1] }

// Messages returns the announcements sent over the link, in both directions.
func (l *Link) Messages() (n Messages) {
	for i := range l.ends {
		e := &l.ends[i]
		n = n.plus(Messages{e.starts.Load(), e.updates.Load(), e.ends.Load()})
	}
	return n
}

// Groups returns the groups sent over the link, in both directions.
func (l *Link) Groups() uint64 {
	return l.ends[0].Ingress.Groups.Load() + l.ends[1].Ingress.Groups.Load()
}

// Subscriptions returns the current subscriptions over the link, in both directions.
func (l *Link) Subscriptions() uint64 { return uint64(l.ends[0].pulled() + l.ends[1].pulled()) }

// Price changes the price of the link while the session runs.
func (l *Link) Price(cost uint64) {
	l.m.t.Helper()
	l.cost = strconv.FormatUint(cost, 10)
	l.from.follow()
}

// Delay sets the latency of the link, until Mesh.Heal.
func (l *Link) Delay(d time.Duration) { l.set(simlink.Line{Delay: d}) }

// Narrow limits the link to a rate in bit/s, until Mesh.Heal.
func (l *Link) Narrow(rate int) { l.set(simlink.Line{Delay: l.m.latency, Rate: rate / 8}) }

// Set changes the line in any way, until Mesh.Heal. Its host is the relay that dials.
func (l *Link) Set(line simlink.Line) { l.set(line) }

// Limit states the capacity of the link in bit/s. Call it before Mesh.Start.
func (l *Link) Limit(capacity uint64) { l.capacity = capacity }

// Bytes returns the payload that was sent over the link, in both directions.
func (l *Link) Bytes() uint64 { return l.ends[0].Ingress.Bytes.Load() + l.ends[1].Ingress.Bytes.Load() }

// Alarms returns how often either end has stopped trusting the link.
func (l *Link) Alarms() uint64 { return l.ends[0].LinkAlarms.Load() + l.ends[1].LinkAlarms.Load() }

// Packets returns how many packets the relay that dials has sent in its session.
func (l *Link) Packets() (n uint64) {
	for _, s := range l.from.cluster.Links() {
		if s.HopID == l.to.id {
			n += s.Stats.PacketsSent
		}
	}
	return n
}

// Renew replaces the session by a new one, as after a change of the peer's settings.
func (l *Link) Renew() {
	l.m.t.Helper()
	l.renewals++
	l.from.follow()
}

// entry returns the link as a peer of from.
func (l *Link) entry() (peers.Entry, error) {
	at := fmt.Sprintf("%s?session=%d", l.to.url(), l.renewals)
	if l.cost != "" {
		at += "&cost=" + l.cost
	}
	e, _, err := peers.Parse(at)
	if l.settings != nil {
		set := *l.settings
		set.Key, set.Query = e.Key, e.Query
		return set, err
	}
	if back, err := strconv.ParseUint(l.back, 10, 64); err == nil {
		e.Egress = peers.Fixed(back)
	}
	e.Capacity, e.Upstream = l.capacity, l.upstream
	return e, err
}

// set changes the line for current and future sockets. Deaf and Mute describe from.
func (l *Link) set(line simlink.Line) {
	l.sockets[0].set(line)
	line.Deaf, line.Mute = line.Mute, line.Deaf
	l.sockets[1].set(line)
}

// relays returns the two ends, in the order of ends and sockets.
func (l *Link) relays() []*Relay { return []*Relay{l.from, l.to} }

// side returns the index of a relay in ends and sockets; -1 if it is neither end.
func (l *Link) side(r *Relay) int { return slices.Index(l.relays(), r) }

// listen opens the socket for a session that one end dials.
func (l *Link) listen(r *Relay) net.PacketConn {
	at := r.address(r.port())
	l.m.claim(at, l)
	return l.sockets[l.side(r)].open(l.m.net, at)
}

// pulled returns the current subscriptions of this end at the other.
func (e *end) pulled() int {
	return int(e.Ingress.SubscriptionsOpened.Load() - e.Ingress.SubscriptionsClosed.Load())
}

// heard counts an announcement.
func (l *Link) heard(n *atomic.Uint64) {
	n.Add(1)
	now := time.Now()
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	l.m.said = now
}
