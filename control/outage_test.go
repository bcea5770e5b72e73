package control

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testdisk"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestInstancesShare: a change made at one instance takes effect at another.
func TestInstancesShare(t *testing.T) {
	cfg := fleetSettings(t)
	cfg.Store = testpostgres.Start(t).Database()
	a, b := start(t, cfg), start(t, cfg)
	scope, key := a.account()
	stream := b.stream(key, `{"namespace":"demo/cam","public":true,"seats":1}`)
	d := read[Descriptor](a.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	w := read[Waiting](b.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	b.call("POST", "/v1/tokens/refresh", d.Token, "").want(200)

	for _, i := range []*instance{a, b} {
		i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 1, Live: &heartbeat.Live{Added: []string{d.TokenID}}})
	}
	a.call("DELETE", "/v1/tokens/"+d.TokenID, key, "").want(204)
	a.call("POST", "/v1/fleet/west-edge1/cordon", testOperator, "").want(204)
	seq := uint64(1)
	eventually(t, "the other instance closes the token", func() bool {
		seq++
		return cmp.Equal(b.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq}).Close, []string{d.TokenID})
	})
	eventually(t, "the other instance knows the cordon", func() bool {
		b.beatAll(seq + 1)
		return cmp.Equal(b.offered(key, b.stream(key, `{"namespace":"`+access.NewID("x")+`"}`)), []string{"east-edge1"})
	})
	if f := b.scopeFile(heartbeat.Beat{Node: "east-origin", Seq: seq + 2}); f.Open(scope, d.TokenID) {
		t.Error("the other instance's scope file leaves the token open")
	}
	a.stop()
	b.call("POST", "/v1/play/"+stream+"/admit", "", `{"ticket":"`+w.Ticket+`"}`).want(200) // the kicked viewer's seat
}

// ready returns what a load balancer sees.
func (i *instance) ready(path string) int {
	i.t.Helper()
	res, err := http.Get("http://" + i.s.Addrs()["internal"] + path)
	if err != nil {
		i.t.Fatal(err)
	}
	res.Body.Close()
	return res.StatusCode
}

// TestStoreOutage: without its store the API still reports the state of the relays and their peers, rejects other calls
// with a reason, and recovers.
func TestStoreOutage(t *testing.T) {
	server := testpostgres.Start(t)
	cfg := fleetSettings(t)
	cfg.Store = server.Database()
	i := start(t, cfg)
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	d := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))

	i.beatAll(1)
	i.beat(heartbeat.Beat{Node: "west-edge1", Seq: 2, Admission: &heartbeat.Admission{Enabled: true, Saturated: true, Busy: 1}})
	eventually(t, "the alerts are kept", func() bool { all, err := i.s.store.Alerts(t.Context()); return err == nil && len(all) == 2 })

	if got := i.ready("/ready"); got != 200 {
		t.Errorf("ready is answered %d", got)
	}
	const ahead = "the clock of this machine is ahead of the database's"
	if err := i.s.unready(t.Context(), time.Now().Add(minJump+time.Second)); err == nil || err.Error() != ahead {
		t.Errorf("with a clock that is a minute ahead: %v", err)
	}

	if err := i.s.cannotRenew(t.Context(), time.Now().Add(minJump+time.Second)); !errors.Is(err, errClockAhead) {
		t.Errorf("cannotRenew with a clock that is a minute ahead = %v", err)
	}

	server.Kill()
	if got := i.ready("/ready"); got != 503 {
		t.Errorf("without the store ready is answered %d", got)
	}
	i.beatAll(3)
	works := func(i *instance) {
		t.Helper()
		i.call("GET", "/v1/status", "", "").want(200)
		i.call("GET", "/v1/fleet", testOperator, "").want(200)
		i.call("GET", "/v1/cluster/connect?node=https://edge1.west.example", NodeToken(testMeter, "https://edge1.west.example"), "").want(200)
	}
	works(i)
	if r := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 4}); r.Scope == nil {
		t.Error("agents are not told what was known last")
	}
	for _, tc := range [][3]string{{"/v1/play/" + stream + "/admit", "", ""}, {"/v1/accounts", testOperator, ""}, {"/v1/streams", key, `{"namespace":"x"}`}} {
		if a := i.call("POST", tc[0], tc[1], tc[2]).want(503); a.header.Get("Retry-After") == "" {
			t.Errorf("%s does not say when to try again", tc[0])
		}
	}

	i.call("POST", "/v1/tokens/refresh", d.Token, "").want(200)

	late := start(t, cfg) // an instance started during the outage
	if got, gotLate := i.ready("/ready/renewals"), late.ready("/ready/renewals"); got != 200 || gotLate != 503 {
		t.Errorf("/ready/renewals = %d, and %d at an instance without keys; want 200 and 503", got, gotLate)
	}
	for after, renews := range map[time.Duration]bool{maxOffline: true, maxOffline + time.Second: false} {
		if err := i.s.cannotRenew(t.Context(), i.s.docs.LastRead().Add(after)); (err == nil) != renews {
			t.Errorf("cannotRenew %v into the outage = %v", after, err)
		}
	}
	late.beatAll(1)
	works(late)
	late.call("POST", "/v1/play/"+stream+"/admit", "", "").want(503)

	server.Run()
	for _, i := range []*instance{i, late} {
		eventually(t, "viewers are seated again", func() bool { return i.call("POST", "/v1/play/"+stream+"/admit", "", "").status == 200 })
		i.call("POST", "/v1/tokens/refresh", d.Token, "").want(200)
	}
	eventually(t, "the late instance knows what was alerted", func() bool {
		return strings.Contains(late.call("GET", "/v1/fleet", testOperator, "").want(200).body, `"type":"relay.saturated"`)
	})
}

// storeUp returns the metric.
func (i *instance) storeUp() string {
	i.t.Helper()
	res, err := http.Get("http://" + i.s.Addrs()["internal"] + "/metrics")
	if err != nil {
		i.t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		i.t.Fatal(err)
	}
	_, value, _ := strings.Cut(string(b), "\nmoqmesh_control_store_up ")
	value, _, _ = strings.Cut(value, "\n")
	return value
}

// TestStoreTakesNoChanges: an instance with a read-only store is not ready and reports why, until the store takes
// changes again.
func TestStoreTakesNoChanges(t *testing.T) {
	testtool.Slow(t)
	file := fleetSettings(t)
	replica := fleetSettings(t)
	replica.Store = testpostgres.Start(t).Database()
	fill := storeOnSmallDisk(t, &file)
	for name, tc := range map[string]struct {
		cfg   conf.Control
		begin func(t *testing.T) (end func())
		want  string
	}{
		"full disk": {file, fill, store.ErrDisk.Error()},
		"standby":   {replica, func(t *testing.T) func() { return standby(t, replica.Store) }, store.ErrReadOnly.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			i := start(t, tc.cfg)
			_, key := i.account()
			stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
			i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
			end := tc.begin(t)
			defer end()
			eventually(t, "the metric tells", func() bool { return i.storeUp() == "0" })
			if err := i.s.unready(t.Context(), time.Now()); err == nil || err.Error() != tc.want {
				t.Errorf("ready: %v, want %s", err, tc.want)
			}
			if a := i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(503); !strings.Contains(a.body, tc.want) || a.header.Get("Retry-After") == "" {
				t.Errorf("admit: %s, want %s", a.body, tc.want)
			}
			i.call("GET", "/v1/streams", key, "").want(200)
			i.saysStore(tc.want)
			end()
			eventually(t, "the store is ready again", func() bool { return i.ready("/ready") == 200 && i.storeUp() == "1" })
			i.saysStore("")
			i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
		})
	}
}

// storeOnSmallDisk gives cfg a store whose write-ahead log cannot grow after fill. The limit holds for all files of the
// process, so the store is yet to be migrated: that makes its log longer than the one that "go test" writes.
func storeOnSmallDisk(t *testing.T, cfg *conf.Control) (fill func(*testing.T) (end func())) {
	at := filepath.Join(t.TempDir(), "store.db")
	cfg.Store = at
	return func(t *testing.T) func() {
		log, err := os.Stat(at + "-wal")
		if err != nil {
			t.Fatal(err)
		}
		return testdisk.Limit(t, uint64(log.Size()))
	}
}

// saysStore checks what pages and API report about the store; "" = nothing.
func (i *instance) saysStore(reason string) {
	i.t.Helper()
	for path, key := range map[string]string{"/v1/status": "", "/v1/fleet": testOperator, "/status": ""} {
		eventually(i.t, path+" says "+reason, func() bool { // pages may be a second old
			body := i.call("GET", path, key, "").want(200).body
			says := strings.Contains(body, "on the disk of the store.") || strings.Contains(body, "primary server")
			return says == (reason != "") && strings.Contains(body, reason)
		})
	}
}

// TestFullStoreIsAlerted: one alert is sent when no seats can be given, although it cannot be saved, and one when that
// is over.
func TestFullStoreIsAlerted(t *testing.T) {
	testtool.Slow(t)
	hook := hire(t)
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	fill := storeOnSmallDisk(t, &cfg)
	i := start(t, cfg)
	i.account()
	end := fill(t)
	defer end()
	eventually(t, "the operator is told", func() bool { return len(hook.alertIDs()) == 1 })
	end()
	eventually(t, "the store works again", func() bool { return i.storeUp() == "1" })
	i.s.recordStore(time.Now().Add(2*time.Minute), nil)
	eventually(t, "the operator is told that it is over", func() bool { return len(hook.alertIDs()) == 2 })
	eventually(t, "both alerts are kept", func() bool { all, err := i.s.store.Alerts(t.Context()); return err == nil && len(all) == 2 })
	if v := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)); len(v.Alerts) != 2 || v.Alerts[0].Type != fleet.StoreUp || v.Alerts[1].Reason != store.ErrDisk.Error() {
		t.Errorf("the operator's page shows %+v", v.Alerts)
	}
}

// TestStartOnAFullDisk: an API started with a full disk reports that, tracks the relays, and gives seats once there is
// space. SQLite cannot even read the store without a temporary file beside it.
func TestStartOnAFullDisk(t *testing.T) {
	if !testdisk.Alone(t) {
		return
	}
	cfg := fleetSettings(t)
	i := start(t, cfg)
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	i.stop()

	end := testdisk.Limit(t, 8<<10)
	defer end()
	i = start(t, cfg)
	i.beatAll(1)
	i.saysStore(store.ErrDisk.Error())
	if a := i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(503); !strings.Contains(a.body, store.ErrDisk.Error()) {
		t.Errorf("admit: %s", a.body)
	}
	end()
	eventually(t, "viewers are seated", func() bool { return i.call("POST", "/v1/play/"+stream+"/admit", "", "").status == 200 })
	i.saysStore("")
}
