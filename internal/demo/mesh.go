package demo

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/relay/topology"
)

const (
	meshFresh = 100 * time.Millisecond // how long one look at the relays serves all pages
	meshWait  = time.Second            // for a relay's answer
)

// Mesh is the relays of the demo and their links, as the page draws them.
type Mesh struct {
	Broadcast string // path at the relays, whose route is shown
	Relays    []Relay
	Wires     []*Wire
	CutFor    time.Duration // how long a link stays cut
	Tariff    *Tariff       // nil = the links have no prices

	mu     sync.Mutex // held during a look, and guards what follows
	looked time.Time
	seen   meshState
}

// Relay is a relay of a Mesh.
type Relay struct {
	ID      string `json:"id"`
	Region  string `json:"region"`
	Edge    bool   `json:"edge"`
	Transit bool   `json:"transit,omitempty"` // it only passes streams on
	Viewer  bool   `json:"viewer,omitempty"`  // the demo's own viewer watches there
	Routes  string `json:"-"`                 // URL of its /routes
}

// Wire is a link between two relays. It runs through a proxy, so that the page can cut it.
type Wire struct {
	*udpproxy.Proxy
	From, To string // names of the relays; From dials
	Spare    bool
}

// meshState is mesh.json.
type meshState struct {
	Relays []relayState `json:"relays"`
	Links  []linkState  `json:"links"`
	Price  *priceState  `json:"price,omitempty"`
}

type relayState struct {
	Relay
	Up   bool   `json:"up"`
	From string `json:"from,omitempty"` // where it gets the broadcast: a relay, or "publisher"; "" = nowhere
}

type linkState struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Spare bool   `json:"spare"`
	Cut   bool   `json:"cut"`
	Up    bool   `json:"up"`              // it has a session
	Cents int    `json:"cents,omitempty"` // price of a gigabyte
}

func (m *Mesh) serveState(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	if time.Since(m.looked) >= meshFresh {
		m.seen, m.looked = m.look(context.WithoutCancel(r.Context())), time.Now()
	}
	state := m.seen
	m.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(state) // the page may have gone
}

// look asks all relays for their links, and for their route to the broadcast.
func (m *Mesh) look(ctx context.Context) (s meshState) {
	ctx, cancel := context.WithTimeout(ctx, meshWait)
	defer cancel()
	said := make([]topology.Routes, len(m.Relays))
	var asking sync.WaitGroup
	for i, r := range m.Relays {
		asking.Go(func() { said[i], _ = askRoutes(ctx, r.Routes, m.Broadcast) }) // a relay that does not answer is down
	}
	asking.Wait()
	of := make(map[string]topology.Routes)
	names := make(map[string]string) // by hop id
	for i, r := range m.Relays {
		if said[i].OriginID != "" {
			of[r.ID], names[said[i].OriginID] = said[i], r.ID
		}
	}
	for _, r := range m.Relays {
		routes, up := of[r.ID]
		s.Relays = append(s.Relays, relayState{Relay: r, Up: up, From: sourceOf(routes, m.Broadcast, names)})
	}
	for _, w := range m.Wires {
		peer, there := of[w.To]
		up := there && slices.ContainsFunc(of[w.From].Links, func(l topology.Link) bool { return l.Up() && l.HopID == peer.OriginID })
		s.Links = append(s.Links, linkState{From: w.From, To: w.To, Spare: w.Spare, Cut: w.Down.IsCut(), Up: up})
	}
	if m.Tariff != nil {
		m.Tariff.addPrices(&s)
	}
	return s
}

// sourceOf returns relayState.From.
func sourceOf(routes topology.Routes, broadcast string, names map[string]string) string {
	for _, r := range routes.Routes {
		switch {
		case r.Name != broadcast || r.Serving == nil:
		case r.Serving.Source == topology.FromPeer:
			return names[r.Serving.HopID]
		default:
			return "publisher"
		}
	}
	return ""
}

func askRoutes(ctx context.Context, at, broadcast string) (routes topology.Routes, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at+"?"+url.Values{"format": {"json"}, "prefix": {broadcast}}.Encode(), nil)
	if err != nil {
		return routes, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return routes, err
	}
	doc, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	err = errors.Join(err, res.Body.Close(), json.Unmarshal(doc, &routes))
	return routes, err
}

// serveCut cuts a link, or mends one that is cut.
func (m *Mesh) serveCut(w http.ResponseWriter, r *http.Request) {
	i := slices.IndexFunc(m.Wires, func(l *Wire) bool { return l.From == r.PathValue("from") && l.To == r.PathValue("to") })
	switch {
	case i < 0:
		http.Error(w, "there is no such link", http.StatusNotFound)
		return
	case m.Wires[i].Down.IsCut():
		m.Wires[i].Cut(0)
	default:
		m.Wires[i].Cut(m.CutFor)
	}
	w.WriteHeader(http.StatusNoContent)
}
