package control

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treelist"
)

// meshType is the media type of a [meshDocument].
const meshType = "application/vnd.moqmesh.peers+json"

// treesRefreshS is how often origins ask for their peers while trees are planned. It bounds how long they disagree about a plan.
const treesRefreshS = 5

type connectRequest struct {
	Node        string `query:"node" required:"true" maxLength:"2048" doc:"URL of the calling relay, as in the fleet file"`
	Token       string `query:"token" maxLength:"200" doc:"node token, for relays that are configured with a URL only"`
	Version     string `header:"Moqmesh-Peer-List" doc:"2 asks for an object with second routes and protected broadcasts, in place of an array of URLs"`
	IfNoneMatch string `header:"If-None-Match"`
}

type peerList struct {
	Status       int
	ETag         string `header:"ETag"`
	CacheControl string `header:"Cache-Control"`
	ContentType  string `header:"Content-Type"`
	Vary         string `header:"Vary"`
	Body         []byte
}

// meshDocument is the answer to relays that ask for it. Others refuse a whole list for one field that they do not know.
type meshDocument struct {
	Version   int             `json:"version"`
	Peers     []meshPeer      `json:"peers" nullable:"false"`
	Protected []string        `json:"protected,omitempty" doc:"paths of the broadcasts to pull over two routes"`
	Inbound   []peers.Inbound `json:"inbound,omitempty" doc:"relays that dial the caller, by hop id, with the capacity in bit/s of what it pulls from them"`
	Trees     *treelist.List  `json:"trees,omitempty" doc:"the place of the caller in the planned trees"`
	RefreshS  int             `json:"refresh_s,omitempty" doc:"seconds after which to ask again; absent = 30"`
}

type meshPeer struct {
	URL      string `json:"url"`
	Cost     uint64 `json:"cost" doc:"price of pulling from the peer"`
	Egress   uint64 `json:"egress" doc:"price at which the peer pulls from the caller"`
	Upstream bool   `json:"upstream,omitempty" doc:"announce to the peer nothing that came from other relays"`
	Capacity uint64 `json:"capacity,omitempty" doc:"of what the caller pulls, in bit/s"`
}

func (s agentAPI) connect(_ context.Context, in *connectRequest) (*peerList, error) {
	mesh := in.Version == peers.Version
	trees := s.planning.PartOf(in.Node) // before the links, so that those include every parent
	list, ok := s.tracker.Peers(in.Node, mesh)
	if !ok {
		return nil, problem(http.StatusNotFound, fleet.NoSuchRelay)
	}
	out := &peerList{Status: http.StatusOK, CacheControl: "no-cache", ContentType: "application/json", Vary: peers.VersionHeader}
	if trees.Unknown && in.IfNoneMatch != "" { // the list that it has may contain the last plan
		out.Status, out.ETag = http.StatusNotModified, in.IfNoneMatch
		return out, nil
	}
	var doc any = urlsOf(list)
	if mesh {
		doc, out.ContentType = s.meshOf(in.Node, list, trees), meshType
	}
	body, err := json.Marshal(doc)
	if err != nil {
		return nil, errors.New("peers are not JSON")
	}
	out.ETag = `"` + access.Hash(string(body))[:32] + `"`
	if in.IfNoneMatch == out.ETag {
		out.Status = http.StatusNotModified
	} else {
		out.Body = append(body, '\n')
	}
	return out, nil
}

func urlsOf(list []fleet.Peer) []string {
	urls := make([]string, len(list))
	for i, p := range list {
		urls[i] = p.String()
	}
	return urls
}

func (s agentAPI) meshOf(url string, list []fleet.Peer, trees planning.Part) meshDocument {
	doc := meshDocument{Version: 2, Peers: make([]meshPeer, len(list)), Trees: trees.Trees}
	if trees.Follows {
		doc.RefreshS = treesRefreshS
	}
	for i, p := range list {
		doc.Peers[i] = meshPeer{URL: p.URL, Cost: p.Cost, Egress: p.Egress, Upstream: p.Upstream, Capacity: p.Capacity}
	}
	for _, l := range s.tracker.Inbound(url) {
		doc.Inbound = append(doc.Inbound, peers.Inbound{ID: l.HopID, Capacity: l.Capacity})
	}
	if t := s.docs.Snapshot(); t != nil {
		doc.Protected = t.Protected()
	}
	return doc
}
