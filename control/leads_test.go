package control

import (
	"database/sql"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// operator is a webhook that records the ids of alerts.
type operator struct {
	*httptest.Server
	mu  sync.Mutex
	got []string
}

func hire(t *testing.T) *operator {
	o := &operator{}
	o.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.got = append(o.got, r.Header.Get("Webhook-Id"))
	}))
	t.Cleanup(o.Close)
	return o
}

// alertIDs returns the sorted ids.
func (o *operator) alertIDs() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(slices.Values(o.got))
}

// startHeard runs an API that has heard from every relay. Otherwise it would raise alerts after half a minute, which
// may pass before another instance has started.
func startHeard(t *testing.T, cfg conf.Control) *instance {
	t.Helper()
	i := start(t, cfg)
	i.beatAll(1)
	return i
}

// fill saturates the only edge in the west, which causes two alerts: one for the edge and one for its region.
func (i *instance) fill() {
	i.t.Helper()
	i.beat(heartbeat.Beat{Node: "west-edge1", Seq: 2, Admission: &heartbeat.Admission{Enabled: true, Saturated: true, Busy: 1}})
	eventually(i.t, "every instance notices", func() bool { return strings.Contains(i.log.String(), "type=region.down") })
}

// TestOneInstanceSendsAlerts: all instances notice an event, one sends the alert.
func TestOneInstanceSendsAlerts(t *testing.T) {
	hook := hire(t)
	cfg := fleetSettings(t)
	cfg.Store, cfg.AlertURLFile = testpostgres.Start(t).Database(), write(t, "hook", hook.URL)
	instances := []*instance{startHeard(t, cfg), startHeard(t, cfg)}
	eventually(t, "one leads", func() bool { return instances[0].s.store.Leads() != instances[1].s.store.Leads() })
	for _, i := range instances {
		i.fill()
	}
	eventually(t, "both alerts arrive", func() bool { return len(hook.alertIDs()) >= 2 })
	for _, i := range instances {
		eventually(t, "every instance knows that", func() bool { return len(i.s.alerts.Waiting()) == 0 })
	}
	for _, i := range instances {
		i.stop()
	}
	if got := hook.alertIDs(); len(got) != 2 || got[0] == got[1] {
		t.Errorf("alerts %v were delivered, want 2", got)
	}
}

// TestLeaderIsGone: if the leader is frozen or cut off, another instance sends its alerts.
func TestLeaderIsGone(t *testing.T) {
	testtool.Slow(t)
	hook := hire(t)
	cfg := fleetSettings(t)
	cfg.Store, cfg.AlertURLFile = testpostgres.Start(t).Database(), write(t, "hook", hook.URL)
	start(t, cfg).stop() // creates the tables
	db, err := sql.Open("pgx", cfg.Store)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	// Simulate a recent request for the lead by an instance that is gone.
	_, err = db.Exec(`INSERT INTO notes (name, value, at_ms) VALUES ('leader', 'frozen', $1)`, time.Now().UnixMilli())
	if err != nil {
		t.Fatal(err)
	}
	i := startHeard(t, cfg)
	i.fill()
	eventually(t, "both alerts arrive", func() bool { return len(hook.alertIDs()) == 2 })
}

// TestAlertsWithoutStore: if instances cannot elect a leader, all of them send alerts, with the same ids.
func TestAlertsWithoutStore(t *testing.T) {
	testtool.Slow(t)
	hooks := [2]*operator{hire(t), hire(t)}
	server := testpostgres.Start(t)
	cfg := fleetSettings(t)
	cfg.Store = server.Database()
	var instances []*instance
	for _, hook := range hooks {
		cfg.AlertURLFile = write(t, "hook", hook.URL)
		instances = append(instances, startHeard(t, cfg))
	}
	server.Kill()
	for _, i := range instances {
		i.fill()
	}
	for _, hook := range hooks {
		eventually(t, "both alerts, and that the store is down, arrive at both", func() bool { return len(hook.alertIDs()) == 3 })
	}
	if a, b := hooks[0].alertIDs(), hooks[1].alertIDs(); !slices.Equal(a, b) {
		t.Errorf("one says %v, the other %v", a, b)
	}
}

// TestAlertsWithoutWebhook: an instance without a webhook leaves alerts to one that has a webhook, even if that is down
// at the moment.
func TestAlertsWithoutWebhook(t *testing.T) {
	hook := hire(t)
	silent := fleetSettings(t)
	silent.Store = testpostgres.Start(t).Database()
	sends := silent
	sends.AlertURLFile = write(t, "hook", hook.URL)
	away := start(t, sends)
	eventually(t, "it is known that one sends", func() bool { _, err := away.s.store.Note(t.Context(), "sender"); return err == nil })
	away.stop()
	i := startHeard(t, silent)
	i.fill()
	eventually(t, "both alerts are left to the other", func() bool { return strings.Count(i.log.String(), "another instance sends") == 2 })
	startHeard(t, sends).fill()
	eventually(t, "both alerts arrive", func() bool { return len(hook.alertIDs()) == 2 })
}
