package simmesh

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// peerList answers a relay's requests to its connect_api, without a network.
type peerList struct {
	current atomic.Pointer[listing] // nil = the API is dead
	served  atomic.Pointer[listing] // the last one that the relay has fetched; nil = none
}

// listing is one version of a relay's list.
type listing struct {
	entries  []peers.Entry
	plan     *treeplan.Plan // that trees is from; both are nil without planned trees
	trees    *treelist.List
	document []byte
}

// dials reports whether a listing, which may be nil, has a relay among its peers.
func (l *listing) dials(r *Relay) bool {
	return l != nil && slices.ContainsFunc(l.entries, func(e peers.Entry) bool { return e.Key == peers.Key(r.url()) })
}

// set serves an array of peers.
func (p *peerList) set(entries []peers.Entry) error {
	document, err := json.Marshal(listedPeers(entries))
	p.current.Store(&listing{entries: entries, document: document})
	return err
}

// setPlanned serves a document with trees.
func (p *peerList) setPlanned(l *listing) (err error) {
	l.document, err = json.Marshal(map[string]any{
		"version": json.Number(peers.Version), "peers": listedPeers(l.entries), "trees": l.trees, "refresh_s": listRefresh.Seconds(),
	})
	p.current.Store(l)
	return err
}

type listedPeer struct {
	URL      string  `json:"url"`
	Cost     *uint64 `json:"cost,omitempty"`
	Egress   *uint64 `json:"egress,omitempty"`
	Capacity uint64  `json:"capacity,omitempty"`
	Upstream bool    `json:"upstream,omitempty"`
}

func listedPeers(entries []peers.Entry) []listedPeer {
	list := make([]listedPeer, len(entries))
	for i, e := range entries {
		list[i] = listedPeer{URL: e.DialURL(""), Capacity: e.Capacity, Upstream: e.Upstream}
		if e.Egress.Set {
			list[i].Egress = &e.Egress.N
		}
		if e.Cost.Set {
			list[i].Cost = &e.Cost.N
		}
	}
	return list
}

// RoundTrip implements [http.RoundTripper].
func (p *peerList) RoundTrip(req *http.Request) (*http.Response, error) {
	l := p.current.Load()
	if l == nil {
		return nil, errors.New("connection refused")
	}
	p.served.Store(l)
	return &http.Response{
		Request: req, StatusCode: http.StatusOK, ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{},
		ContentLength: int64(len(l.document)), Body: io.NopCloser(bytes.NewReader(l.document)),
	}, nil
}
