//go:build e2e

package control

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const twoRegions = `{"home":"east","regions":[
	{"id":"east","origin":{"id":"east-origin","url":"https://o.east.example"},"edges":[{"id":"east-edge1","url":"https://e1.east.example"},{"id":"east-edge2","url":"https://e2.east.example"}]},
	{"id":"west","origin":{"id":"west-origin","url":"https://o.west.example"},"edges":[{"id":"west-edge1","url":"https://e1.west.example"}]}]}`

// agents beat for a fleet, each second.
type agents struct {
	client *http.Client // from where they are

	mu    sync.RWMutex // held to read while beats are under way; guards nodes
	nodes []string
}

func (a *agents) beat(ctx context.Context, to *child, node string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, "POST", to.url+"/v1/fleet/heartbeat", strings.NewReader(fmt.Sprintf(`{"node":%q,"seq":1,"relay_ok":true}`, node)))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+testfleet.MeterKey)
	res, err := a.client.Do(r)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

// report beats to an instance until that or the test ends.
func (a *agents) report(ctx context.Context, to *child) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		a.mu.RLock()
		var wait sync.WaitGroup
		for _, node := range a.nodes {
			wait.Go(func() { _ = a.beat(ctx, to, node) }) // as agents do, whatever becomes of it
		}
		wait.Wait()
		a.mu.RUnlock()
		select {
		case <-tick.C:
		case <-to.over:
			return
		case <-ctx.Done():
			return
		}
	}
}

// lose ends agents. Instances hear from each for the last time now, one after the other.
func (a *agents) lose(t *testing.T, instances []*child, nodes ...string) {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.nodes = slices.DeleteFunc(a.nodes, func(n string) bool { return slices.Contains(nodes, n) })
	for _, to := range instances {
		for _, node := range nodes {
			to.eventually("the last beat of "+node, func() bool { return a.beat(t.Context(), to, node) == nil })
		}
	}
}

// webhook is the operator's. It notes what it is told.
type webhook struct {
	*httptest.Server
	over chan struct{} // closed in the end

	mu    sync.Mutex // guards what follows
	first func()     // called with the first alert, which is not taken; then nil
	got   []delivery
}

type delivery struct {
	at    time.Time
	id    string
	about string
}

func (w *webhook) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var a struct{ Type, Node, Region string }
	body, _ := io.ReadAll(r.Body) // also notices who hangs up
	_ = json.Unmarshal(body, &a)
	w.mu.Lock()
	w.got = append(w.got, delivery{time.Now(), r.Header.Get("Webhook-Id"), strings.TrimSpace(a.Type + " " + a.Region + " " + a.Node)})
	first := w.first
	w.first = nil
	w.mu.Unlock()
	if first == nil {
		return
	}
	first()
	select {
	case <-w.over:
	case <-r.Context().Done():
	}
	panic(http.ErrAbortHandler)
}

// strike does something with the next alert, and does not take that.
func (w *webhook) strike(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.first = do
}

// alerted lists what has come of relays since the last call with forget, in order, and when the last of it came. What has
// one id counts once. Whether the store is also told of depends on how long a busy machine takes to restart it.
func (w *webhook) alerted(forget bool) (about []string, last time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	ids := make(map[string]bool)
	for _, d := range w.got {
		if !ids[d.id] && !strings.HasPrefix(d.about, "store.") {
			about, last = append(about, d.about), d.at
		}
		ids[d.id] = true
	}
	if forget {
		w.got = nil
	}
	return about, last
}

// weigh says how much is lost with what an alert is about; the least is the heaviest.
func weigh(about string) int {
	switch {
	case strings.HasPrefix(about, "region.down"):
		return 1
	case strings.HasSuffix(about, "origin"):
		return 2
	}
	return 3
}

// pair are two instances on one database. The first one leads.
type pair struct {
	t        *testing.T
	hook     *webhook
	agents   *agents
	settings []string
	fleet    *testfleet.Fleet
	hosts    [2]host   // where they run; nil = here
	addrs    [2]string // of the hosts
	both     [2]*child
	wait     sync.WaitGroup
	db       *sql.DB
	first    string // how the first instance calls itself there
}

// lost are three of five relays, and lostFirst is what the operator is told of that.
var (
	lost      = []string{"west-origin", "west-edge1", "east-edge1"}
	lostFirst = []string{"region.down west", "relay.down west west-origin", "relay.down east east-edge1", "relay.down west west-edge1"}
)

// prepare makes what the instances are started with.
func (p *pair) prepare(store string) {
	p.t.Helper()
	p.fleet = newFleet(p.t, twoRegions)
	if err := os.WriteFile(p.fleet.Folder.Path("hook"), []byte(p.hook.URL), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.settings = append(p.settings, "FLEET_FILE=fleet.json", "OPERATOR_ALERT_URL_FILE=hook", "STORE="+store)
	p.t.Cleanup(p.wait.Wait) // after the test's context has ended
}

// open starts the instances. database is how they reach it, and direct how the test does.
func (p *pair) open(database, direct string) {
	p.t.Helper()
	p.prepare(database)
	db, err := sql.Open("pgx", direct)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { db.Close() })
	p.db = db
	p.start(0)
	p.both[0].eventually("the first instance leads", func() bool { p.first = p.leader(); return p.first != "" })
	p.start(1)
	for _, c := range p.both {
		p.awaits(c, 5, "up")
	}
}

// leader is how the instance calls itself that leads; "" = none does.
func (p *pair) leader() (name string) {
	_ = p.db.QueryRow(`SELECT value FROM notes WHERE name = 'leader'`).Scan(&name) // there may be no table yet
	return name
}

// start starts an instance, to which the agents report.
func (p *pair) start(i int) {
	p.t.Helper()
	settings := p.settings
	if p.hosts[i] != nil {
		settings = append(slices.Clone(settings), "LISTEN="+p.addrs[i]+":0")
	}
	c := spawnOn(p.t, p.hosts[i], p.fleet, settings...)
	p.both[i] = c
	p.wait.Go(func() { p.agents.report(p.t.Context(), c) })
}

// awaits waits until an instance takes so many relays for up, or for down.
func (p *pair) awaits(c *child, relays int, status string) {
	p.t.Helper()
	c.eventually(fmt.Sprintf("%d relays are %s", relays, status), func() bool {
		_, answer := c.ask("GET", "/v1/status", "", "")
		return strings.Count(answer, fmt.Sprintf(`"status":%q`, status)) == relays
	})
}

// TestAlertsOutliveTheLeader strikes the instance that sends the alerts, or the database, while it tells of the
// first of several relays that are lost. The operator is told of all within a minute, the heaviest loss first, and
// of nothing else, also when what was struck is back.
func TestAlertsOutliveTheLeader(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	signal := func(s syscall.Signal) func(*pair) {
		return func(p *pair) { p.both[0].cmd.Process.Signal(s) }
	}
	database := testpostgres.Start(t)
	for name, strike := range map[string]struct{ strike, mend func(*pair) }{
		"frozen": {signal(syscall.SIGSTOP), signal(syscall.SIGCONT)},
		"killed": {signal(syscall.SIGKILL), func(p *pair) { p.start(0) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, nil)
			at := database.Database()
			p.open(at, at)
			p.lose(strike.strike, strike.mend)
		})
	}
	t.Run("database restarted", func(t *testing.T) {
		t.Parallel()
		database := testpostgres.Start(t)
		p := newPair(t, nil)
		at := database.Database()
		p.open(at, at)
		p.lose(func(*pair) { database.Kill(); database.Run() }, func(*pair) {})
	})
}

// TestEverythingLost: an instance that still reaches the webhook is not the one that is cut off.
func TestEverythingLost(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	database := testpostgres.Start(t)
	p := newPair(t, nil)
	at := database.Database()
	p.open(at, at)
	database.Kill()
	began := time.Now()
	p.agents.lose(t, p.both[:], slices.Clone(p.agents.nodes)...)
	_, last := p.alerted(p.both[1], "fleet.down", "region.down east", "region.down west", "relay.down east east-origin", "relay.down west west-origin",
		"relay.down east east-edge1", "relay.down east east-edge2", "relay.down west west-edge1")
	toldInTime(t, last.Sub(began))
}

// toldInTime logs how long alerts took, and in the long form fails if that was over a minute.
func toldInTime(t *testing.T, took time.Duration) {
	t.Helper()
	if t.Logf("told after %v", took.Round(time.Second/10)); testtool.Long && took > time.Minute {
		t.Error("want a minute at most")
	}
}

// newPair serves the webhook, at a listener if there is one.
func newPair(t *testing.T, ln net.Listener) *pair {
	p := &pair{t: t, agents: &agents{client: http.DefaultClient, nodes: []string{"east-origin", "east-edge1", "east-edge2", "west-origin", "west-edge1"}}, hook: &webhook{over: make(chan struct{})}}
	p.hook.Server = httptest.NewUnstartedServer(p.hook)
	if ln != nil {
		p.hook.Listener.Close()
		p.hook.Listener = ln
	}
	p.hook.Start()
	t.Cleanup(p.hook.Close)
	t.Cleanup(sync.OnceFunc(func() { close(p.hook.over) }))
	return p
}

// lose loses relays, strikes when the operator is told, and mends. Then the first instance goes on alone.
func (p *pair) lose(strike, mend func(*pair)) {
	t := p.t
	struck := make(chan struct{})
	p.hook.strike(func() { defer close(struck); strike(p) })
	began := time.Now()
	p.agents.lose(t, p.both[:], lost...)
	<-struck
	got, last := p.alerted(p.both[1], lostFirst...)
	if !slices.IsSortedFunc(got, func(a, b string) int { return weigh(a) - weigh(b) }) {
		t.Errorf("told in the order %q", got)
	}
	toldInTime(t, last.Sub(began))
	mend(p)
	for _, c := range p.both {
		p.awaits(c, 2, "up")
	}
	p.goOn()
}

// goOn ends the second instance. What the first one tells then is the next loss, and nothing else.
func (p *pair) goOn() {
	p.both[1].eventually("it is written down what the operator knows", func() bool {
		var n int
		return p.db.QueryRow(`SELECT COUNT(*) FROM alerts`).Scan(&n) == nil && n == len(lostFirst)
	})
	p.both[1].end()
	p.agents.lose(p.t, p.both[:1], "east-edge2")
	p.alerted(p.both[0], "fleet.down", "region.down east", "relay.down east east-edge2")
	p.both[0].end() // what it still holds goes out now, if anything does
	p.alerted(p.both[0])
}

// alerted waits for these alerts and finds no others. It returns them as they came, and when the last one did.
func (p *pair) alerted(by *child, want ...string) (got []string, last time.Time) {
	p.t.Helper()
	by.eventually("the operator is told", func() bool { got, _ := p.hook.alerted(false); return len(got) >= len(want) })
	got, last = p.hook.alerted(true)
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		p.t.Errorf("told %q, want %q", got, want)
	}
	return got, last
}
