package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// host simulates everything that an agent connects to: a relay and any number of APIs. It uses no sockets, so that it
// works with simulated time. It implements [http.RoundTripper].
type host struct {
	mu    sync.Mutex
	relay *fakeRelay // nil = not running
	apis  map[string]*fakeAPI
}

func (h *host) RoundTrip(req *http.Request) (*http.Response, error) {
	h.mu.Lock()
	relay, api := h.relay, h.apis[req.URL.Host]
	h.mu.Unlock()
	var handler http.Handler
	switch {
	case api != nil:
		handler = api
	case relay != nil:
		handler = admin.Handler(relay, func() string { return testKey })
	default:
		return nil, syscall.ECONNREFUSED
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, req)
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func (h *host) run(r *fakeRelay) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.relay = r
}

const testKey = "0123456789abcdef"

// line is a record of a session log.
func line(id string) string { return fmt.Sprintf(`{"id":%q,"addr":"192.0.2.1"}`, id) + "\n" }

// fakeRelay has sessions by token id.
type fakeRelay struct {
	mu   sync.Mutex
	live []string
}

func (r *fakeRelay) State() admin.State {
	r.mu.Lock()
	defer r.mu.Unlock()
	return admin.State{RelayID: "7", Node: "https://edge1/", Live: slices.Clone(r.live), Sessions: len(r.live)}
}

func (r *fakeRelay) CloseTokens(ids []string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := len(r.live)
	r.live = slices.DeleteFunc(r.live, func(id string) bool { return slices.Contains(ids, id) })
	return before - len(r.live)
}

func (r *fakeRelay) Cordon(bool) {}

// fakeAPI records heartbeats and sends prepared replies.
type fakeAPI struct {
	mu    sync.Mutex
	reply heartbeat.Reply
	fault func(w http.ResponseWriter, req *http.Request) // replaces the reply; nil = success
	beats []heartbeat.Beat
	times []time.Time
	usage []string // ids
}

func (a *fakeAPI) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	a.mu.Lock()
	fault := a.fault
	a.mu.Unlock()
	if fault != nil { // without the mutex, because waiting for a mutex would stop the simulated clock
		fault(w, req)
		return
	}
	a.take(w, req)
}

func (a *fakeAPI) take(w http.ResponseWriter, req *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if req.Header.Get("Authorization") != "Bearer "+testKey {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	if req.URL.Path == "/v1/usage" {
		a.takeUsage(w, req)
		return
	}
	b, err := heartbeat.Decode(req.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	a.beats, a.times = append(a.beats, b), append(a.times, time.Now())
	reply := a.reply
	reply.Ack = b.Seq
	if reply.Scope != nil && b.ScopeRev >= reply.Scope.Rev {
		reply.Scope = nil
	}
	if reply.Routes != nil && b.RoutesRev >= reply.Routes.Rev {
		reply.Routes = nil
	}
	reply.Close = slices.DeleteFunc(slices.Clone(reply.Close), func(id string) bool { return slices.Contains(b.Closed, id) })
	a.reply.Close = reply.Close
	json.NewEncoder(w).Encode(reply)
}

func (a *fakeAPI) takeUsage(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	var in report
	if err := json.Unmarshal(body, &in); err != nil || len(body) > 1<<20 {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	for _, r := range in.Records {
		if r.ID == "poison" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
	}
	for _, r := range in.Records {
		a.usage = append(a.usage, r.ID)
	}
	io.WriteString(w, `{"accepted":1}`)
}

// set changes the API while it runs.
func (a *fakeAPI) set(change func(a *fakeAPI)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(a)
}

// last returns the latest heartbeat and their number.
func (a *fakeAPI) last() (b heartbeat.Beat, n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n = len(a.beats); n > 0 {
		b = a.beats[n-1]
	}
	return b, n
}

// folder is the directory for the files of an agent.
type folder struct {
	t   *testing.T
	dir string
}

func (f folder) path(name string) string { return filepath.Join(f.dir, name) }

func (f folder) write(name, content string) string {
	f.t.Helper()
	if err := os.WriteFile(f.path(name), []byte(content), 0o600); err != nil {
		f.t.Fatal(err)
	}
	return f.path(name)
}

func (f folder) read(name string) string {
	f.t.Helper()
	content, err := os.ReadFile(f.path(name))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		f.t.Fatal(err)
	}
	return string(content)
}

// upstream returns the entry for demo/cam of tn_x in the coordinator file.
func (f folder) upstream() string {
	f.t.Helper()
	doc, err := coordfile.Read(f.t.Context(), f.path("coordinator.json"))
	if err != nil {
		return err.Error()
	}
	url, _ := doc.Upstream("tn_x", "demo/cam")
	return url
}

func newFolder(t *testing.T) folder {
	f := folder{t, t.TempDir()}
	f.write("key", testKey)
	return f
}

func (f folder) config(apis ...string) Config {
	c := Config{
		KeyFile: f.path("key"), Node: "edge1", AdminURL: "http://relay", AdminKeyFile: f.path("key"),
		ScopeFile: f.path("scope.json"), CoordinatorFile: f.path("coordinator.json"),
	}
	for _, a := range apis {
		c.API = append(c.API, "http://"+a)
	}
	return c
}

// start runs an agent until stop is called.
func start(t *testing.T, h *host, c Config, prepare ...func(*Meter)) (stop func()) {
	t.Helper()
	if problems := c.Validate(); len(problems) > 0 {
		t.Fatal(problems)
	}
	m, err := New(t.Context(), c, Options{Transport: h})
	if err != nil {
		t.Fatal(err)
	}
	m.keys = nil // key files are not watched, which does not work with simulated time
	for _, p := range prepare {
		p(m)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); m.Run(ctx) }()
	return sync.OnceFunc(func() { cancel(); <-done })
}
