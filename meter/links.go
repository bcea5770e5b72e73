package meter

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// linkPeriod is the time over which the rate and loss of a link are measured.
const linkPeriod = 10 * time.Second

// maxLinksBytes limits the links in a heartbeat, in bytes of JSON.
const maxLinksBytes = 60 << 10

// linkGauge turns the counters of links into rates.
type linkGauge struct {
	at   time.Time             // when since was read
	last map[string]admin.Link // the counters then, by direction and URL
	are  []heartbeat.PeerLink  // what the last period said
}

// take returns the links as of now. Rate and loss follow at the end of each linkPeriod.
func (g *linkGauge) take(now time.Time, links []admin.Link) []heartbeat.PeerLink {
	passed := now.Sub(g.at)
	due := g.at.IsZero() || passed < 0 || passed >= linkPeriod
	next := make([]heartbeat.PeerLink, 0, len(links))
	counters := make(map[string]admin.Link, len(links))
	for _, l := range links {
		is := heartbeat.PeerLink{URL: l.URL, Inbound: l.Inbound, Up: l.Up, RTTms: l.RTTms}
		key := l.URL
		if l.Inbound {
			key = "<" + key
		}
		was, known := g.last[key]
		counters[key] = l
		switch i := slices.IndexFunc(g.are, func(old heartbeat.PeerLink) bool { return old.URL == l.URL && old.Inbound == l.Inbound }); {
		case !l.Up:
		case !due && i >= 0:
			is.Mbps, is.Loss, is.BackMbps = g.are[i].Mbps, g.are[i].Loss, g.are[i].BackMbps
		case due && known && passed > 0 && continues(was, l):
			bytes := l.Received - was.Received
			if l.Inbound {
				bytes = l.Sent - was.Sent
			} else {
				is.BackMbps = float64(l.Sent-was.Sent) * 8 / 1e6 / passed.Seconds()
			}
			is.Mbps = new(float64(bytes) * 8 / 1e6 / passed.Seconds())
			is.Loss = mediaLoss(was, l)
		}
		next = append(next, is)
	}
	if due {
		g.at, g.last = now, counters
	}
	g.are = next
	return next
}

// continues reports whether two readings are of one session. A relay that restarts uses the same numbers again.
func continues(was, is admin.Link) bool {
	return is.Session == was.Session && is.Sent >= was.Sent && is.Received >= was.Received &&
		is.PacketsSent >= was.PacketsSent && is.PacketsReceived >= was.PacketsReceived
}

// mediaLoss returns the lost share of the packets between two readings, in the direction that carried more if the relay
// knows both; nil = there were none.
func mediaLoss(was, is admin.Link) *float64 {
	packets, lost := is.PacketsSent-was.PacketsSent, is.PacketsLost-min(was.PacketsLost, is.PacketsLost)
	if is.PacketsReceived > 0 && is.Received-was.Received > is.Sent-was.Sent {
		lost = is.PacketsMissed - min(was.PacketsMissed, is.PacketsMissed) // late packets lower the count
		packets = is.PacketsReceived - was.PacketsReceived + lost
	}
	if packets == 0 {
		return nil
	}
	return new(min(float64(lost)/float64(packets), 1))
}

// fitLinks returns as many links as the limits allow, those that the relay dials first.
func fitLinks(links []heartbeat.PeerLink) (fit []heartbeat.PeerLink) {
	room := maxLinksBytes
	for _, inbound := range []bool{false, true} {
		for _, l := range links {
			if l.Inbound != inbound || len(l.URL) > heartbeat.MaxURL {
				continue
			}
			if room -= jsonLen(l.URL) + 155; room < 0 || len(fit) >= heartbeat.MaxLinks {
				return fit
			}
			fit = append(fit, l)
		}
	}
	return fit
}
