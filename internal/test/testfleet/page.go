package testfleet

import (
	"net/http/httptest"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// PublishFilm publishes the demo's film as the stream, for as long as the test runs.
func (s *Stream) PublishFilm() {
	f := s.fleet
	var to struct{ URL, Broadcast, Token string }
	f.Must(s.t, "POST", "/v1/tokens/publisher", f.Account, controlapi.Fields{"stream": s.ID, "ttl_s": 7200}, &to)
	f.Write(s.t, "publisher.jwt", to.Token)
	f.publishFilm(s.t, Settings{"url": to.URL, "broadcast": to.Broadcast, "token_file": "publisher.jwt"})
}

// publishFilm starts the demo's publisher.
func (f *Fleet) publishFilm(t *testing.T, settings Settings) {
	trust := Settings{"tls_fingerprints": []string{f.plan.Fingerprint}}
	file := f.writeSettings(t, "publisher", plan.Layers{Fixed: settings, Defaults: trust})
	testproc.Start(t, "publisher", f.Command("moqmesh", "demo-publisher", file))
}

// ServePage serves the demo's page, which plays the stream from the edges, and returns its URL.
func (s *Stream) ServePage() string {
	p := demo.Page{API: s.fleet.API, Stream: s.ID, Connect: []string{s.fleet.API}}
	for _, edge := range s.fleet.Edges {
		p.Connect = append(p.Connect, "https://"+edge.Addr)
	}
	return servePage(s.t, p)
}

func servePage(t *testing.T, p demo.Page) (url string) {
	handler, err := p.Handler()
	must(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}
