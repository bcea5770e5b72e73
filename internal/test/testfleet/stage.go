package testfleet

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/token"
)

// Scope is the account whose broadcast is on stage.
const Scope = "tn_stage"

// Stage is a fleet as a browser meets it: an origin with the demo's publisher, an edge in each
// of two regions, an API that seats viewers, and the demo's page.
type Stage struct {
	Origin *testrelay.Relay
	Edges  []*Edge // in the API's order
	API    *Seating
	page   string // URL
	b      *testbrowser.Browser
}

// Edge is a relay for viewers, behind a wire of its own.
type Edge struct {
	*testrelay.Relay
	id, region string
	wire       *udpproxy.Proxy
	part       *Relay
}

// StartStage starts everything. The first edge is the nearest. life is that of tokens.
func StartStage(t *testing.T, b *testbrowser.Browser, life time.Duration) *Stage {
	t.Helper()
	key, err := token.GenerateKey("ES256", "stage", nil)
	if err != nil {
		t.Fatal(err)
	}
	public, err := key.Public()
	must(t, err)
	f := New(t, Options{NoAPI: true, Edges: 2})
	f.Write(t, "api.jwk", string(public.JSON()))
	for _, edge := range f.Edges {
		edge.GenerateCertificate()
		edge.Set(Settings{"auth.key": "api.jwk", "auth.public": nil})
		edge.Set(Settings{"drain_timeout": nil}) // its viewers can move to the other edge
	}
	f.StartRelays(t)
	s := &Stage{b: b, Origin: f.Origin.ForClients(t), API: &Seating{key: key, life: life, subject: "first"}}
	f.publishFilm(t, Settings{"url": f.Origin.PublicURL(), "broadcast": Scope + "/demo"})
	s.Origin.AwaitAnnounced(t, Scope+"/demo")
	for i, region := range []string{"east", "west"} {
		r := f.Edges[i]
		e := &Edge{Relay: r.ForClients(t), part: r, id: region + "-edge", region: region, wire: testrelay.NewProxy(t, r.Addr)}
		s.Edges = append(s.Edges, e)
		e.wire.Reshape(netpath.Shape{Delay: time.Duration(i) * 30 * time.Millisecond})
	}
	s.open(t)
	return s
}

// open serves the API and the page.
func (s *Stage) open(t *testing.T) {
	t.Helper()
	var hashes []string
	var connect []string
	for _, e := range s.Edges {
		at := "https://" + e.wire.Addr()
		s.API.Relays = append(s.API.Relays, SeatRelay{URL: at + "/" + Scope, Region: e.region, ID: e.id})
		hashes, connect = append(hashes, e.Fingerprint), append(connect, at)
	}
	s.API.hashes = strings.Join(hashes, ",")
	api := httptest.NewServer(s.API)
	t.Cleanup(api.Close)
	s.API.URL = api.URL
	s.page = servePage(t, demo.Page{API: api.URL, Stream: "st_demo", Connect: append(connect, api.URL)})
}

// SeatRelay is a relay as the control API lists it to players.
type SeatRelay struct {
	URL    string `json:"url"`
	Region string `json:"region"`
	ID     string `json:"id"`
	Tier   int    `json:"tier,omitempty"`
}

// Seating answers players as the control API does.
type Seating struct {
	key    *token.Key
	life   time.Duration
	Relays []SeatRelay
	hashes string
	URL    string
	Plays  string // the broadcast; "" = demo

	Steering *selection.Steering

	mu        sync.Mutex // guards the rest
	subject   string     // of the seat that the next viewer gets
	refreshed int
	timings   []Timing
}

// Timing is what a player measured of a relay, in milliseconds.
type Timing struct {
	ID         string  `json:"id"`
	RTT        float64 `json:"rtt_ms"`
	FirstFrame float64 `json:"first_frame_ms"`
}

func (a *Seating) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	w.Header().Set("Access-Control-Allow-Headers", "Authorization, Content-Type")
	a.mu.Lock()
	defer a.mu.Unlock()
	switch req.Method + " " + req.URL.Path {
	case "POST /v1/tokens/refresh":
		a.refreshed++
		fallthrough
	case "POST /v1/play/st_demo/admit":
		a.seat(w)
	case "POST /v1/measurements":
		var body struct{ Timings []Timing }
		if err := json.NewDecoder(req.Body).Decode(&body); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		a.timings = append(a.timings, body.Timings...)
		w.WriteHeader(http.StatusNoContent)
	}
}

// seat answers with a descriptor.
func (a *Seating) seat(w http.ResponseWriter) {
	_ = json.NewEncoder(w).Encode(map[string]any{ // the page may be gone
		"broadcast": cmp.Or(a.Plays, "demo"), "token": a.token(), "expires_at": time.Now().Add(a.life).Unix(),
		"relays": a.Relays, "relay_cert_sha256": a.hashes, "steering": a.Steering,
	})
}

// token lets its holder watch.
func (a *Seating) token() string {
	all, err := token.ParsePattern("**")
	if err != nil {
		panic(err)
	}
	now := time.Now()
	signed, err := a.key.Sign(token.Claims{
		Scope:   token.Scope{Root: Scope, Subscribe: token.Patterns{all}},
		Subject: a.subject, IssuedAt: now, Expires: now.Add(a.life),
	})
	if err != nil {
		panic(err)
	}
	return signed
}

// Next seats whoever comes now as somebody else.
func (a *Seating) Next(subject string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.subject = subject
}

func (a *Seating) Report() (refreshed int, timings []Timing) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.refreshed, a.timings
}

// SetRoundTrip moves an edge away from viewers.
func (e *Edge) SetRoundTrip(d time.Duration) { e.wire.Reshape(netpath.Shape{Delay: d / 2}) }

// Cordon makes an edge refuse new viewers as if it were full, or take them again.
func (e *Edge) Cordon(t *testing.T, on bool) {
	t.Helper()
	e.part.Cordon(t, on)
}

// Watch opens the page, which remembers when it draws a picture.
func (s *Stage) Watch(t *testing.T) testbrowser.Page {
	t.Helper()
	p := s.b.OpenURL(t, "viewer", s.page+"/?"+url.Values{"t": {t.Name()}}.Encode())
	p.Evaluate(t, `(() => {
		const draw = CanvasRenderingContext2D.prototype.drawImage;
		window.drawn = [];
		CanvasRenderingContext2D.prototype.drawImage = function (...args) {
			window.drawn.push(performance.now());
			return draw.apply(this, args);
		};
	})()`, nil)
	return p
}
