package interop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/token"
)

// scope is the account whose broadcast is on stage.
const scope = "tn_stage"

// stage is a fleet as a browser meets it: an origin with the demo's publisher, an edge in each
// of two regions, an API that seats viewers, and the demo's page.
type stage struct {
	origin *relay
	edges  []*edge // in the API's order
	api    *seating
	page   string // URL
	b      *browser
}

// edge is a relay for viewers, behind a wire of its own.
type edge struct {
	*relay
	id, region string
	wire       *wire
	admin      admin.Client
}

// setStage starts everything. The first edge is the nearest. life is that of tokens.
func setStage(t *testing.T, b *browser, life time.Duration) *stage {
	t.Helper()
	key, err := token.GenerateKey("ES256", "stage", nil)
	if err != nil {
		t.Fatal(err)
	}
	s := &stage{b: b, origin: startRelay(t, relayConfig{}), api: &seating{key: key, life: life, subject: "first"}}
	s.publish(t)
	for i, region := range []string{"east", "west"} {
		e := s.addEdge(t, region)
		e.wire.delay.Store(int64(time.Duration(i) * 30 * time.Millisecond))
	}
	s.open(t)
	return s
}

func (s *stage) publish(t *testing.T) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "publisher.toml")
	text := fmt.Sprintf("url = %q\nbroadcast = %q\n", s.origin.url("http"), scope+"/demo")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	start(t, "publisher", exec.Command(ourProgram(t, "moqmesh"), "demo-publisher", file))
	s.origin.awaitAnnounced(t, scope+"/demo")
}

const edgeConfig = `[listen]
bind = %[1]q
tls.generate = ["localhost"]
[web.http]
listen = %[1]q
[auth]
key = %[2]q
[cluster]
connect = [%[3]q]
[admin]
listen = %[4]q
key_file = %[5]q
`

func (s *stage) addEdge(t *testing.T, region string) *edge {
	t.Helper()
	dir, addr, port := t.TempDir(), freeAddr(t), freeAddr(t)
	public, err := s.api.key.Public()
	if err != nil {
		t.Fatal(err)
	}
	file, jwk, key := filepath.Join(dir, "edge.toml"), filepath.Join(dir, "api.jwk"), filepath.Join(dir, "admin.key")
	for name, text := range map[string]string{
		jwk: string(public.JSON()), key: controlAdmin, file: fmt.Sprintf(edgeConfig, addr, jwk, s.origin.url("http"), port, key),
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := &edge{
		relay: &relay{kind: kinds["ours"], addr: addr}, id: region + "-edge", region: region,
		admin: admin.Client{URL: "http://" + port, Key: func() string { return controlAdmin }},
	}
	e.process = start(t, e.id, exec.Command(e.program(t), file))
	e.awaitReady(t)
	e.wire = newWire(t, addr)
	s.edges = append(s.edges, e)
	return e
}

// open serves the API and the page.
func (s *stage) open(t *testing.T) {
	t.Helper()
	var hashes []string
	var connect []string
	for _, e := range s.edges {
		at := "https://" + e.wire.front.LocalAddr().String()
		s.api.relays = append(s.api.relays, seatRelay{URL: at + "/" + scope, Region: e.region, ID: e.id})
		hashes, connect = append(hashes, e.fingerprint), append(connect, at)
	}
	s.api.hashes = strings.Join(hashes, ",")
	api := httptest.NewServer(s.api)
	t.Cleanup(api.Close)
	s.api.url = api.URL
	h, err := demo.Page{API: api.URL, Stream: "st_demo", Connect: append(connect, api.URL)}.Handler()
	if err != nil {
		t.Fatal(err)
	}
	page := httptest.NewServer(h)
	t.Cleanup(page.Close)
	s.page = page.URL
}

// seatRelay is a relay as the control API lists it to players.
type seatRelay struct {
	URL    string `json:"url"`
	Region string `json:"region"`
	ID     string `json:"id"`
}

// seating answers players as the control API does.
type seating struct {
	key    *token.Key
	life   time.Duration
	relays []seatRelay
	hashes string
	url    string
	plays  string // the broadcast; "" = demo

	mu        sync.Mutex // guards the rest
	subject   string     // of the seat that the next viewer gets
	refreshed int
	timings   []timing
}

// timing is what a player measured of a relay, in milliseconds.
type timing struct {
	ID         string  `json:"id"`
	RTT        float64 `json:"rtt_ms"`
	FirstFrame float64 `json:"first_frame_ms"`
}

func (a *seating) ServeHTTP(w http.ResponseWriter, req *http.Request) {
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
		var body struct{ Timings []timing }
		json.NewDecoder(req.Body).Decode(&body)
		a.timings = append(a.timings, body.Timings...)
		w.WriteHeader(http.StatusNoContent)
	}
}

// seat answers with a descriptor.
func (a *seating) seat(w http.ResponseWriter) {
	json.NewEncoder(w).Encode(map[string]any{
		"broadcast": cmp.Or(a.plays, "demo"), "token": a.token(), "expires_at": time.Now().Add(a.life).Unix(),
		"relays": a.relays, "relay_cert_sha256": a.hashes,
	})
}

// token lets its holder watch.
func (a *seating) token() string {
	all, err := token.ParsePattern("**")
	if err != nil {
		panic(err)
	}
	now := time.Now()
	signed, err := a.key.Sign(token.Claims{
		Scope:   token.Scope{Root: scope, Subscribe: token.Patterns{all}},
		Subject: a.subject, IssuedAt: now, Expires: now.Add(a.life),
	})
	if err != nil {
		panic(err)
	}
	return signed
}

// next seats whoever comes now as somebody else.
func (a *seating) next(subject string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.subject = subject
}

func (a *seating) report() (refreshed int, timings []timing) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.refreshed, a.timings
}

// cordon makes an edge refuse new viewers as if it were full, or take them again.
func (e *edge) cordon(t *testing.T, on bool) {
	t.Helper()
	if err := e.admin.Cordon(t.Context(), on); err != nil {
		t.Fatal(err)
	}
}

// watch opens the page, which remembers when it draws a picture.
func (s *stage) watch(t *testing.T) page {
	t.Helper()
	p := s.b.openURL(t, "viewer", s.page+"/?"+url.Values{"t": {t.Name()}}.Encode())
	p.evaluate(t, `(() => {
		const draw = CanvasRenderingContext2D.prototype.drawImage;
		window.drawn = [];
		CanvasRenderingContext2D.prototype.drawImage = function (...args) {
			window.drawn.push(performance.now());
			return draw.apply(this, args);
		};
	})()`, nil)
	return p
}

// gap is the longest time without a new picture, in milliseconds, from the first in window.drawn to now.
func (p page) gap(t *testing.T) (longest float64) {
	t.Helper()
	p.evaluate(t, `Math.max(...[...window.drawn, performance.now()].map((at, i, all) => i === 0 ? 0 : at - all[i - 1]))`, &longest)
	return longest
}
