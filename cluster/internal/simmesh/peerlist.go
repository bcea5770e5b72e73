package simmesh

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// peerList answers a relay's requests to its connect_api, without a network.
type peerList struct{ document atomic.Pointer[[]byte] }

func (p *peerList) set(entries []peers.Entry) error {
	type peer struct {
		URL      string  `json:"url"`
		Cost     *uint64 `json:"cost,omitempty"`
		Egress   *uint64 `json:"egress,omitempty"`
		Capacity uint64  `json:"capacity,omitempty"`
		Upstream bool    `json:"upstream,omitempty"`
	}
	list := make([]peer, len(entries))
	for i, e := range entries {
		list[i] = peer{URL: e.DialURL(""), Capacity: e.Capacity, Upstream: e.Upstream}
		if e.Egress.Set {
			list[i].Egress = &e.Egress.N
		}
		if e.Cost.Set {
			list[i].Cost = &e.Cost.N
		}
	}
	document, err := json.Marshal(list)
	p.document.Store(&document)
	return err
}

// RoundTrip implements [http.RoundTripper].
func (p *peerList) RoundTrip(req *http.Request) (*http.Response, error) {
	document := *p.document.Load()
	return &http.Response{
		Request: req, StatusCode: http.StatusOK, ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{},
		ContentLength: int64(len(document)), Body: io.NopCloser(bytes.NewReader(document)),
	}, nil
}
