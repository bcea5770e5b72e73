package simmesh

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/session"
)

// spareCost is what a publisher's relays other than the first pay for its broadcast; see [client.Relays].
const spareCost = 1 << 22

// scriptLink is a link as the judge knows it. Its price and health come from the script, not from what relays believe.
type scriptLink struct {
	*Link
	faultyLine
	cents        int           // the price of a gigabyte in both directions; 0 = that of the sender
	healthySince time.Duration // since when it has had a session and no fault; never = it does not now
}

func (j *judge) addLink(name string, args simscript.Args) *scriptLink {
	l := &scriptLink{Link: j.m.addLink(name), healthySince: never}
	l.cost, l.capacity, l.upstream = args["cost"], uint64(args.Int("cap", 0)), args.On("upstream")
	l.back, l.window = args["back"], uint64(args.Int("window", 0))
	l.cents, l.onDemand = args.Int("cents", 0), args.On("ondemand")
	if l.onDemand {
		l.cost, l.unlisted = cmp.Or(l.cost, simscript.SpareCost), 1
	}
	l.speaks = new(j.versions(args))
	l.delay, l.apply = time.Duration(args.Int("ms", 20))*time.Millisecond, l.set
	l.set(l.line())
	j.links = append(j.links, l)
	return l
}

// price returns what one end has to pay.
func (l *scriptLink) price(puller *Relay) uint64 {
	cost := l.cost
	if puller == l.to {
		cost = cmp.Or(l.back, cost)
	}
	n, err := strconv.ParseUint(cost, 10, 64)
	if err != nil || l.unlisted > 0 {
		return 1
	}
	return n
}

// connected reports whether the processes that now run at both ends have a session.
func (l *scriptLink) connected() bool {
	if !l.from.up() || !l.to.up() {
		return false
	}
	if l.m.gossip {
		return l.from.reaches(l.to) || l.to.reaches(l.from)
	}
	return l.unlisted == 0 && (l.from.reaches(l.to) || l.onDemand && l.to.reaches(l.from))
}

// reaches reports whether both ends hold a session that r has dialled.
func (r *Relay) reaches(to *Relay) bool {
	dialled, ok := r.cluster.Serving(peers.Key(to.url())).(interface{ Conn() session.Conn })
	return ok && to.serves(dialled.Conn())
}

// serves reports whether the relay holds the other end of a connection.
func (r *Relay) serves(c session.Conn) bool {
	from := c.LocalAddr().(*net.UDPAddr)
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.sessions, func(s session.Engine) bool {
		remote := s.Conn().RemoteAddr().(*net.UDPAddr)
		return remote.Port == from.Port && remote.IP.Equal(from.IP)
	})
}

// between returns the link between two relays, or nil.
func (j *judge) between(a, b *Relay) *scriptLink {
	for _, l := range j.links {
		if l.from == a && l.to == b || l.from == b && l.to == a {
			return l
		}
	}
	return nil
}

// relayOf returns the relay that has or had a hop id; nil if it is a client's.
func (j *judge) relayOf(id uint64) *Relay {
	name := j.names[id]
	for _, r := range j.m.relays {
		if r.name == name {
			return r
		}
	}
	return nil
}

func (j *judge) aliveRelays() []*Relay {
	return slices.DeleteFunc(slices.Clone(j.m.relays), func(r *Relay) bool { return !r.alive() })
}

// relax extends best to the lowest value with which each relay can be reached over links (Bellman-Ford).
func relax[T cmp.Ordered](links []*scriptLink, best map[*Relay]T, extend func(T, *scriptLink, *Relay) T) map[*Relay]T {
	improved := true
	pull := func(l *scriptLink, at, from *Relay) {
		offer, offered := best[from]
		old, known := best[at]
		if offered && (!known || extend(offer, l, at) < old) {
			best[at], improved = extend(offer, l, at), true
		}
	}
	for improved {
		improved = false
		for _, l := range links {
			pull(l, l.from, l.to)
			if !l.upstream {
				pull(l, l.to, l.from)
			}
		}
	}
	return best
}

func (j *judge) healthyLinks() []*scriptLink {
	return slices.DeleteFunc(slices.Clone(j.links), func(l *scriptLink) bool { return l.healthySince == never })
}

// healthyPaths returns for each relay that a publisher can reach since when a single path to it has been healthy.
func (j *judge) healthyPaths(p *scriptPublisher) map[*Relay]time.Duration {
	return relax(j.healthyLinks(), maps.Clone(p.healthySince), func(since time.Duration, l *scriptLink, _ *Relay) time.Duration {
		return max(since, l.healthySince)
	})
}

// distances returns the price of the cheapest healthy path from a publisher to each relay that it can reach.
func (j *judge) distances(p *scriptPublisher) map[*Relay]uint64 {
	first := map[*Relay]uint64{}
	for r := range p.healthySince {
		first[r] = p.priceAt(r)
	}
	return relax(j.healthyLinks(), first, func(sum uint64, l *scriptLink, at *Relay) uint64 { return sum + l.price(at) })
}

// inUse returns the routes that a relay pulls a path from if it has readers.
func (r *Relay) inUse(path string) []route.Candidate {
	return slices.DeleteFunc(r.origin.Explain(path), func(c route.Candidate) bool {
		return c.State != route.Serving && c.State != route.Second
	})
}

// direction names the direction of a link in which media flows.
func direction(from, to *Relay) string { return from.name + ">" + to.name }

// subscriptions counts those between relays, by direction.
func (j *judge) subscriptions() map[string]int {
	counts := map[string]int{}
	for _, l := range j.links {
		counts[direction(l.to, l.from)] = l.ends[0].pulled()
		counts[direction(l.from, l.to)] = l.ends[1].pulled()
	}
	maps.DeleteFunc(counts, func(_ string, n int) bool { return n == 0 })
	return counts
}
