//go:build e2e

package control

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// twins are two machines, each with an instance of the API and with services that report only to that.
type twins struct {
	*pair
	key, stream string
	stop        [2]func() // ends the services of a machine
}

// machineNames begin the ids of each machine's services, and are their host names.
var machineNames = [2]string{"a", "b"}

// TestServicesOfTwoMachines loses a machine together with its services: the one that sends the alerts, or the other.
func TestServicesOfTwoMachines(t *testing.T) {
	t.Parallel()
	t.Run("the leader is cut off", func(t *testing.T) {
		t.Parallel()
		p, link := cutOff(t)
		m := startTwins(p)
		link.Cut() // its services go on reporting to it
		m.agree("the loss", "a-hls down, a-ingest down, b-hls up, b-ingest up; rtmp://b, http://b", 1)
		m.alertedOnce(1, "service.down east a-hls", "service.down east a-ingest")
		p.isolated()
		link.Mend()
		m.comeBack(0)
	})
	t.Run("the other dies", func(t *testing.T) {
		t.Parallel()
		p, _ := cutOff(t)
		m := startTwins(p)
		p.both[1].kill()
		m.stop[1]()
		const lost = "a-hls up, a-ingest up, b-hls down, b-ingest down; rtmp://a, http://a"
		m.agree("the loss", lost, 0)
		m.alertedOnce(0, "service.down west b-hls", "service.down west b-ingest")
		p.start(1)
		m.agree("a start without services", lost, 0, 1)
		m.startServices(1)
		m.comeBack(1)
	})
}

// startTwins returns once both instances know all services. The disk of b's ingest is filling, of which the operator is told.
func startTwins(p *pair) *twins {
	m := &twins{pair: p}
	_, m.key, m.stream = p.both[0].stream(`{"namespace":"cam"}`)
	m.startServices(0)
	m.startServices(1)
	m.agree("the start", allUp, 0, 1)
	m.alertedOnce(0, "disk.filling west b-ingest")
	p.both[0].eventually("the store knows of the delivery, which the next leader would otherwise repeat", func() bool {
		return p.db.QueryRow(`SELECT 1 FROM alerts WHERE CAST(alerts AS text) LIKE '%disk.filling%'`).Scan(new(int)) == nil
	})
	return m
}

const allUp = "a-hls up, a-ingest up, b-hls up, b-ingest up; rtmp://a, http://a"

// startServices runs the links of an ingest and an HLS server on a machine.
func (m *twins) startServices(machine int) {
	t, name := m.t, machineNames[machine]
	connections := &http.Transport{DialContext: m.hosts[machine].Dial}
	var stops []func()
	for kind, scheme := range map[string]string{apitypes.IngestService: "rtmp", apitypes.HLSService: "http"} {
		cfg := memberconf.Config{ID: name + "-" + kind, Region: []string{"east", "west"}[machine], URLs: []string{scheme + "://" + name}}
		link, err := apilink.New(cfg, apilink.Service{
			Kind: kind, API: memberconf.API{URL: m.both[machine].url, KeyFile: m.fleet.Folder.Path(state.MeterKey)},
			Transport: connections, Log: slog.New(slog.DiscardHandler),
			Ready: func() error { return nil }, Apply: func(apitypes.ServiceState) {},
			Describe: func(r *apitypes.ServiceReport) {
				if cfg.ID == "b-ingest" {
					r.Conditions = []condition.Condition{{Code: condition.DiskFilling, Key: "logs"}}
				}
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		stops = append(stops, link.Start(t.Context()))
	}
	m.stop[machine] = sync.OnceFunc(func() {
		for _, stop := range stops {
			stop()
		}
		connections.CloseIdleConnections()
	})
	t.Cleanup(m.stop[machine])
}

// view returns what an instance says of the services, which addresses it gives to customers, and its active alerts about services.
func (m *twins) view(c *child) (services, addresses string, alerts []string) {
	var overview fleet.Overview
	var stream struct {
		Ingest apitypes.IngestAddresses
		HLS    string
	}
	_, answer := c.ask("GET", "/v1/fleet", testfleet.OperatorKey, "")
	_ = json.Unmarshal([]byte(answer), &overview) // after a failure the view is empty
	_, answer = c.ask("GET", "/v1/streams/"+m.stream, m.key, "")
	_ = json.Unmarshal([]byte(answer), &stream) // likewise
	var states []string
	for _, s := range overview.Services {
		states = append(states, s.ID+" "+string(s.Status))
	}
	for _, a := range overview.Ongoing {
		alerts = append(alerts, a.Node+" "+string(a.Type))
	}
	slices.Sort(alerts)
	origin := func(url string) string { return strings.Join(append(strings.Split(url, "/"), "", "")[:3], "/") }
	return strings.Join(states, ", "), origin(stream.Ingest.RTMP) + ", " + origin(stream.HLS), alerts
}

// agree waits until some instances have the view want, and know of the filling disk.
func (m *twins) agree(after, want string, instances ...int) {
	m.t.Helper()
	began, last := time.Now(), ""
	for _, i := range instances {
		m.both[i].eventually(fmt.Sprintf("after %s, instance %d says %q", after, i, want), func() bool {
			services, addresses, alerts := m.view(m.both[i])
			if got := fmt.Sprint(services, "; ", addresses, "; ", alerts); got != last {
				m.t.Logf("%v after %s, instance %d: %s", time.Since(began).Round(time.Second/10), after, i, got)
				last = got
			}
			return services+"; "+addresses == want && slices.Contains(alerts, "b-ingest disk.filling")
		})
	}
}

// alertedOnce waits for these alerts about services, and finds no others since its last call, not even a second delivery.
func (m *twins) alertedOnce(by int, want ...string) {
	m.t.Helper()
	var got []string
	m.both[by].eventually(fmt.Sprint("the operator is told of ", want), func() bool {
		m.hook.mu.Lock()
		defer m.hook.mu.Unlock()
		for _, d := range m.hook.got {
			if strings.HasSuffix(d.about, "-hls") || strings.HasSuffix(d.about, "-ingest") {
				got = append(got, d.about)
			}
		}
		m.hook.got = nil
		return len(got) >= len(want)
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		m.t.Errorf("told %q, want %q", got, want)
	}
}

// comeBack waits until a machine is back, and then lets the other instance end, so that the returned one sends what it still holds.
// The long form waits the minute after which the alerts end.
func (m *twins) comeBack(machine int) {
	m.t.Helper()
	m.agree("the return", allUp, 0, 1)
	if testtool.Long {
		time.Sleep(fleet.Quiet / 2)
		about := "service.up " + []string{"east a", "west b"}[machine]
		m.alertedOnce(machine, about+"-hls", about+"-ingest")
	}
	leader := m.leader()
	m.both[1-machine].end()
	m.both[machine].eventually("it leads", func() bool { now := m.leader(); return now != "" && now != leader })
	m.both[machine].end()
	m.alertedOnce(machine)
}
