package topology

import (
	"strconv"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/session"
)

// Link is a link with another relay.
type Link struct {
	// Peer is the URL of the relay without its query, or the address of an inbound link that matches no
	// announcement.
	Peer      string   `json:"peer"`
	Direction string   `json:"direction"`              // inbound or outbound
	ID        uint64   `json:"id,omitempty"`           // of its session in logs and in /sessions; 0 = none now
	Owners    []string `json:"owners,omitempty"`       // why it is dialled, the deciding one first: connect, connect_api, gossip, dns
	State     string   `json:"state"`                  // connecting, connected, leaving, waiting or rejected
	Health    string   `json:"health,omitempty"`       // down or suspect, if it has a session that failed its probes
	Capacity  uint64   `json:"capacity_bps,omitempty"` // stated for what we pull over it
	Since     int64    `json:"since"`                  // Unix time at which that began
	Attempts  uint64   `json:"attempts,omitempty"`     // dials so far
	Err       string   `json:"err,omitempty"`          // why the last one ended
	Price     uint64   `json:"price"`                  // of what we pull over it
	PriceFrom string   `json:"price_from"`             // default, declared, own or measured
	HopID     string   `json:"hop_id,omitempty"`       // of the peer, decimal; "" = unknown
	Proto     string   `json:"proto,omitempty"`
	RTTms     float64  `json:"rtt_ms,omitempty"`
	Loss      *float64 `json:"loss,omitempty"`          // lost share of the packets in the direction of LossOf, 0 to 1; nil = none sent
	LossOf    string   `json:"loss_of,omitempty"`       // "received" if that direction has carried more and its loss is known, else "sent"
	SendRate  uint64   `json:"send_rate_bps,omitempty"` // estimated capacity of the path to the peer; 0 = unknown
	Sent      uint64   `json:"bytes_sent,omitempty"`
	Received  uint64   `json:"bytes_received,omitempty"`

	// MeasuredCapacity is how much we can pull over the link, if it has recently been full.
	MeasuredCapacity uint64 `json:"measured_capacity_bps,omitempty"`
}

// Up reports whether the link has a session.
func (l Link) Up() bool { return l.ID != 0 }

func linksOf(list []cluster.LinkStatus) []Link {
	links := make([]Link, len(list))
	for i, s := range list {
		links[i] = linkOf(s)
	}
	return links
}

func linkOf(s cluster.LinkStatus) Link {
	l := Link{
		Peer: s.Peer, Direction: cluster.Direction(s.Inbound), ID: s.Conn, State: s.State.String(), Since: s.Since.Unix(),
		Attempts: s.Attempts, Err: s.Err, Price: s.Price, PriceFrom: s.PriceFrom.String(),
		HopID: hopID(s.HopID), Proto: s.Proto, RTTms: float64(s.Stats.RTT.Microseconds()) / 1000,
		SendRate: s.Stats.SendRate, Sent: s.Stats.BytesSent, Received: s.Stats.BytesReceived,
	}
	if l.Capacity = s.Capacity; s.Health != route.Healthy {
		l.Health = s.Health.String()
	}
	for _, o := range s.Owners {
		l.Owners = append(l.Owners, o.String())
	}
	l.Loss, l.LossOf = mediaLoss(s.Stats)
	return l
}

// addCapacities sets the measured capacities of links.
func addCapacities(links []Link, byHopID map[uint64]uint64) {
	for i := range links {
		id, _ := strconv.ParseUint(links[i].HopID, 10, 64) // an unknown one has no capacity
		links[i].MeasuredCapacity = byHopID[id]
	}
}

// mediaLoss returns the loss of the direction that carries the media, and which one that is.
func mediaLoss(s session.Stats) (share *float64, of string) {
	if s.CountsMissed && s.BytesReceived > s.BytesSent {
		return new(float64(s.PacketsMissed) / float64(max(s.PacketsReceived+s.PacketsMissed, 1))), "received"
	}
	if share = Loss(s); share == nil {
		return nil, ""
	}
	return share, "sent"
}

// Loss returns the lost share of the sent packets; nil = none sent.
func Loss(s session.Stats) *float64 {
	if s.PacketsSent == 0 {
		return nil
	}
	share := float64(s.PacketsLost) / float64(s.PacketsSent)
	return &share
}

// hopID returns an id as decimal text, because JavaScript would lose digits of the number; "" = unknown.
func hopID(id uint64) string {
	if id == 0 {
		return ""
	}
	return strconv.FormatUint(id, 10)
}
