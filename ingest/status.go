package ingest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

// encoderStatus is an entry of /encoders.
type encoderStatus struct {
	Broadcast   string                  `json:"broadcast"`
	Root        string                  `json:"root"` // path at the relay where the name begins
	Cost        uint64                  `json:"cost"`
	Kind        string                  `json:"kind"`
	Peer        string                  `json:"peer"`
	Since       time.Time               `json:"since"`
	Relays      int                     `json:"relays"`
	Bytes       uint64                  `json:"bytes"`
	Bitrate     uint64                  `json:"bitrate"`
	KeyInterval float64                 `json:"key_interval_seconds"`
	Lost        uint64                  `json:"lost_packets"`
	Tracks      []evidence.EncoderTrack `json:"tracks"`
	Warnings    []warningStatus         `json:"warnings"`
}

type warningStatus struct {
	Kind   string `json:"kind"`
	Reason string `json:"reason"`
	Advice string `json:"advice"`
	Count  uint64 `json:"count"`
}

// root is the path of the relay's URL, which tells the accounts of a control API apart.
func (p place) root() string {
	u, err := url.Parse(p.relay)
	if err != nil {
		return ""
	}
	return strings.Trim(u.Path, "/")
}

// encoders lists those that publish, by name.
func (s *Server) encoders(now time.Time) []encoderStatus {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.live))
	s.mu.Unlock()
	list := []encoderStatus{}
	for _, b := range all {
		if status, ok := b.status(now); ok {
			list = append(list, status)
		}
	}
	slices.SortFunc(list, func(a, b encoderStatus) int {
		return cmp.Or(cmp.Compare(a.Root, b.Root), cmp.Compare(a.Broadcast, b.Broadcast), cmp.Compare(a.Cost, b.Cost))
	})
	return list
}

func (b *broadcast) status(now time.Time) (encoderStatus, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	e := b.encoder
	if e == nil || e.kind == "" {
		return encoderStatus{}, false
	}
	status := encoderStatus{
		Broadcast: b.name, Root: b.root, Cost: b.cost, Kind: e.kind, Peer: e.peer, Since: e.since.UTC(), Relays: b.up.sessions(),
		Bytes: e.meter.bytes, Bitrate: e.meter.bitrate(now), KeyInterval: e.meter.keyInterval().Seconds(), Lost: e.lost.Load(),
		Tracks: e.meter.formats(), Warnings: []warningStatus{},
	}
	for _, w := range e.warnings.List() {
		status.Warnings = append(status.Warnings, warningStatus{w.Kind, w.Reason, w.Advice, w.Count})
	}
	return status, true
}

// ready returns why the ingest takes no encoders, or nil. It takes them from when its listeners are open until ctx ends.
// A full ingest is still ready while some account would give way to a new one.
func (s *Server) ready(ctx context.Context) error {
	switch {
	case ctx.Err() != nil:
		return errors.New("the ingest is stopping")
	case s.room.closed():
		return errFull
	}
	return nil
}

// inside is the handler of the internal listener.
func (s *Server) inside(ctx context.Context, metrics ...prometheus.Collector) http.Handler {
	mux := httpserve.Monitoring(func(context.Context) error { return s.ready(ctx) }, append(metrics, collector{s})...)
	mux.HandleFunc("GET /encoders", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		out := json.NewEncoder(w)
		out.SetIndent("", "  ")
		_ = out.Encode(s.encoders(time.Now())) // the caller has gone
	})
	return mux
}
