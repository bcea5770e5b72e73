package topology

import "github.com/moqmesh/moqmesh/cluster"

// Nodes is the answer of /nodes: the relays that this one knows.
type Nodes struct {
	Nodes []Node `json:"nodes"` // by URL
	// Unmatched are inbound links whose peer announces no URL, or more than one.
	Unmatched []Link `json:"unmatched,omitempty"`
}

// Node is a relay that is dialled or announces itself.
type Node struct {
	Node     string  `json:"node"`      // its URL without query
	OriginID *string `json:"origin_id"` // its hop id, decimal; nil = unknown
	// Announced is its announcement of itself; nil = none.
	Announced *Announced `json:"announced"`
	// Connections are the open sessions with it. Links has the details, and links that are down.
	Connections []Connection `json:"connections"`
	Links       []Link       `json:"links,omitempty"`
}

// Announced is how a relay's announcement of itself arrived.
type Announced struct {
	Hops     []string `json:"hops"` // decimal, the relay itself first
	HopCount int      `json:"hop_count"`
	Cost     uint64   `json:"cost"`
}

// Connection is a session with another relay. The id is the one in logs.
type Connection struct {
	ID        uint64 `json:"id"`
	Direction string `json:"direction"` // inbound or outbound
}

// NodesOf describes the relays of a cluster. Links that match none of them are listed as Unmatched.
func NodesOf(nodes []cluster.NodeStatus, links []cluster.LinkStatus) Nodes {
	list := Nodes{Nodes: make([]Node, len(nodes))}
	placed := make(map[string]bool)
	for i, n := range nodes {
		list.Nodes[i] = nodeOf(n)
		placed[n.Node] = true
	}
	for _, l := range links {
		if !placed[l.Peer] {
			list.Unmatched = append(list.Unmatched, linkOf(l))
		}
	}
	return list
}

func nodeOf(s cluster.NodeStatus) Node {
	n := Node{Node: s.Node, Connections: []Connection{}, Links: linksOf(s.Links)}
	if s.HopID != 0 {
		id := hopID(s.HopID)
		n.OriginID = &id
	}
	if s.Announced {
		n.Announced = &Announced{Hops: decimals(s.Route.Hops), HopCount: len(s.Route.Hops), Cost: s.Route.Cost}
	}
	for _, l := range n.Links {
		if l.Up() {
			n.Connections = append(n.Connections, Connection{l.ID, l.Direction})
		}
	}
	return n
}

// decimals returns ids as text; 0 = unknown.
func decimals(ids []uint64) []string {
	list := make([]string, len(ids))
	for i, id := range ids {
		if list[i] = hopID(id); id == 0 {
			list[i] = "0"
		}
	}
	return list
}
