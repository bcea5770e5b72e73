package control

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

// members is an API in simulated time, with relays and services that report as the test says.
type members struct {
	*steppedAPI
	services map[string]apitypes.ServiceReport
	sessions []string // at the home origin
}

func startMembers(t *testing.T, cfg conf.Control) *members {
	return &members{steppedAPI: startStepped(t, cfg), services: make(map[string]apitypes.ServiceReport)}
}

func (m *members) wait(seconds int) {
	m.t.Helper()
	for range seconds / 2 {
		m.pass(watchPeriod, map[string][]string{"east-origin": m.sessions, "east-edge1": nil, "west-origin": nil, "west-edge1": nil})
		for id, r := range m.services {
			m.reportService(id, r)
		}
		if err := cmp.Or(m.s.services.judge(m.t.Context()), m.s.endSeats(m.t.Context(), time.Now()), m.s.docs.Refresh(m.t.Context())); err != nil {
			m.t.Fatal(err)
		}
	}
}

// restart stops the API once it has saved its alerts, and starts another an hour later.
func (m *members) restart() {
	done, cancel := context.WithCancel(m.t.Context())
	cancel()
	_ = m.s.alerts.Run(done) // it saves them and returns
	m.stop()
	time.Sleep(time.Hour)
	m.steppedAPI = startStepped(m.t, m.s.cfg)
}

func (i *instance) fleetOverview() fleet.Overview {
	i.t.Helper()
	return read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200))
}

// expectActive compares the active alerts.
func (m *members) expectActive(want ...string) {
	m.t.Helper()
	var got []string
	for _, a := range m.fleetOverview().Ongoing {
		got = append(got, fmt.Sprintf("%s #%d: %s", a.Name(), a.Seq, cmp.Or(a.Streams, a.Reason)))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		m.t.Errorf("active alerts: %q, want %q", got, want)
	}
}

func TestDeadServiceRaisesAnAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		m.services["in"], m.services["east-edge1"] = anIngest, anArchive // it may be named like a relay
		m.wait(2)
		delete(m.services, "east-edge1")
		m.wait(8)
		m.expectActive()
		m.wait(2)
		const archive = "east-edge1 #0: it does not report"
		m.expectActive(archive)
		if got := m.fleetOverview().Headline(); got != "All relays work, but the service east-edge1 is down" {
			t.Errorf("headline: %s", got)
		}

		delete(m.services, "in")
		m.restart()
		m.expectActive(archive)
		if rows := m.fleetOverview().Services; rows[0].Status != fleet.Down || rows[1].Status != fleet.Unknown {
			t.Errorf("services just after the restart: %+v", rows)
		}
		m.wait(10)
		m.expectActive(archive, "in #0: it does not report")
		if n := strings.Count(m.log.String(), "msg=alert"); n != 1 {
			t.Errorf("%d alerts after the restart, want 1:\n%s", n, m.log)
		}

		m.call("POST", "/v1/fleet/alerts/in/acknowledge", testOperator, "").want(204)
		m.call("DELETE", "/v1/fleet/services/east-edge1", testOperator, "").want(204)
		m.call("DELETE", "/v1/fleet/services/east-edge1", testOperator, "").want(404)
		m.services["in"] = anIngest
		m.wait(2)
		m.expectActive("in #0: it does not report") // in case it flaps
		m.wait(58)
		m.expectActive()
		if rows := m.fleetOverview().Services; len(rows) != 1 || rows[0].Status != fleet.Up {
			t.Errorf("services: %+v", rows)
		}

		clear(m.services)
		time.Sleep(time.Minute) // the API is frozen
		m.wait(2)
		m.expectActive()
	})
}

func TestAlertNamesOldKeyAndOldRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		_, key := m.account()
		m.reportService("key", anArchive)
		m.services["scope"] = apitypes.ServiceReport{Kind: "hls", ScopeRev: new(uint64(1))}
		m.services["rules"] = apitypes.ServiceReport{Kind: "archive", RulesRev: new(uint64(1))}
		m.services["alone"] = apitypes.ServiceReport{Kind: "hls", Unready: "no relay is connected"}
		for n := range 7 {
			m.services["busy"] = apitypes.ServiceReport{Kind: "archive", RulesRev: new(m.s.docs.Snapshot().Revisions.Routes)}
			m.stream(key, fmt.Sprintf(`{"namespace":"cam%d"}`, n))
			for _, id := range []string{"key", "busy", "stranger"} {
				m.call("POST", "/v1/fleet/services/"+id+"/report", "the-old-key", `{"kind":"archive"}`).want(401)
			}
			m.wait(2)
		}
		m.expectActive("alone #0: it is not ready: no relay is connected", "key #0: its key is refused",
			"rules #0: its rules are out of date", "scope #0: its rules are out of date")
		if warning := m.reportService("lost", apitypes.ServiceReport{Kind: "hls", Region: "north"}).Warning; !strings.Contains(warning, "north") {
			t.Errorf("warning of an unknown region: %q", warning)
		}
	})
}

// reportEnded has an archive report a run of 6 MB that has ended.
func (i *instance) reportEnded(archive, id, broadcast string, at time.Time) {
	report, _ := json.Marshal(apitypes.ArchiveReport{Epoch: "x", Now: now(), Runs: []apitypes.ReportedRun{
		{RunSummary: apitypes.RunSummary{ID: id, Broadcast: broadcast, Last: at, Bytes: 6e6}, Started: at},
	}})
	i.call("POST", "/v1/archives/"+archive+"/report", testMeter, string(report)).want(200)
}

func TestStreamThatNobodyRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		scope, key := m.account()
		hook, cam := m.addWebhook(key, "https://example.com/").ID, m.stream(key, `{"namespace":"cam","record":true}`)
		expect := func(recording, missing bool, events ...string) {
			t.Helper()
			if s, got := m.streamStatus(key, cam), m.queued(hook); s.Recording != recording || s.RecordingMissing != missing || !slices.Equal(got, events) {
				t.Errorf("status %+v with events %q; want %t, %t, %q", s, got, recording, missing, events)
			}
		}
		m.services["archive"], m.sessions = anArchive, []string{m.tokenID("publisher", key, `{"stream":"`+cam+`"}`)}
		m.wait(10)
		expect(false, false, "stream.live cam >")
		m.wait(2)
		expect(false, true, "recording.missing cam >")
		m.expectActive("recording #0: " + scope + "/cam")

		m.reportRun(scope + "/cam")
		m.wait(60)
		expect(true, false, "recording.resumed cam >")
		m.expectActive()

		clear(m.services)
		m.wait(20)
		expect(false, true, "recording.missing cam >")
		m.restart()
		m.wait(14)
		expect(false, true)
		m.expectActive("archive #0: it does not report", "recording #2: "+scope+"/cam")

		m.call("PATCH", "/v1/streams/"+cam, key, `{"record":false}`).want(200)
		m.wait(2)
		expect(false, false)
		m.expectActive("archive #0: it does not report")
	})
}

func TestHLSViewersCountAndKeepTheirSeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		scope, key := m.account()
		cam := m.stream(key, `{"namespace":"cam","public":true,"seats":5}`)
		admit := func() Descriptor { return read[Descriptor](m.call("POST", "/v1/play/"+cam+"/admit", "", "").want(200)) }
		holds := func(d Descriptor) bool {
			_, _, err := m.s.docs.Snapshot().Verify(time.Now(), d.Token)
			return err == nil
		}
		reader, absent := admit(), admit()
		m.sessions = []string{m.tokenID("publisher", key, `{"stream":"`+cam+`"}`)}
		m.services["in"] = apitypes.ServiceReport{Kind: "ingest", Bitrates: map[string]int64{scope + "/cam": 300_400}}
		m.services["hls"] = apitypes.ServiceReport{Kind: "hls", Viewers: map[string]int64{cam: 1}, Tokens: []string{reader.TokenID}}
		m.wait(2)
		m.services["hls"] = apitypes.ServiceReport{Kind: "hls", Viewers: map[string]int64{cam: 1}}
		m.wait(62)
		if s := m.streamStatus(key, cam); s.Viewers != 1 || s.Bitrate == nil || *s.Bitrate != 300_000 || !holds(absent) {
			t.Errorf("without a recent list: %+v; the other seat holds: %t", s, holds(absent))
		}
		m.services["hls"] = apitypes.ServiceReport{Kind: "hls", Tokens: []string{}}
		if m.wait(2); !holds(reader) || holds(absent) {
			t.Errorf("the reader's seat holds: %t; that of the viewer who never came: %t", holds(reader), holds(absent))
		}
		if m.wait(30); holds(reader) {
			t.Error("the reader has left, and keeps the seat")
		}
	})
}

func TestPublicRulesFollowStreamsAndLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		var watching sync.WaitGroup
		t.Cleanup(watching.Wait)
		watching.Go(func() { _ = m.s.limits.WatchTraffic(t.Context()) }) // until the test ends
		scope, key := m.account()
		cam := m.stream(key, `{"namespace":"cam","public":true}`)
		m.call("DELETE", "/v1/streams/"+m.stream(key, `{"namespace":"handed-over"}`), key, "").want(204)
		m.stream(key, `{"namespace":"handed-over","public":true}`)
		server := apitypes.ServiceReport{Kind: "hls", Seatless: map[string]int64{scope: 2}}
		for _, change := range []string{`{"seats":1}`, `{"turn_s":60}`, `{"public":false}`} {
			m.call("PATCH", "/v1/streams/"+cam, key, change).want(200)
			closed := m.reportService("hls", server).Public.Streams
			m.call("PATCH", "/v1/streams/"+cam, key, `{"seats":null,"turn_s":null,"public":true}`).want(200)
			if open := m.reportService("hls", server).Public.Streams; len(closed) > 0 || !maps.Equal(open, map[string]string{scope + "/cam": cam}) {
				t.Errorf("public with %s: %v; without: %v", change, closed, open)
			}
		}

		m.services["hls"], m.services["archive"] = server, anArchive
		m.reportRun(scope + "/cam")
		m.wait(62)
		m.upload("/v1/usage", "hls", viewing(scope, "a", now(), 1000))
		for _, c := range []struct {
			limits      string
			full        map[string]bool
			admit, clip int
		}{
			{`{"max_viewers":3}`, nil, 200, 200},
			{`{"max_viewers":3}`, map[string]bool{scope: false}, 503, 200},
			{`{"max_viewers":null,"max_month_bytes":1000}`, map[string]bool{scope: false}, 503, 503},
			{`{"over_limit":"cut_off"}`, map[string]bool{scope: true}, 503, 503},
			{`{"over_limit":"warn"}`, nil, 200, 200},
		} {
			m.call("PATCH", "/v1/accounts/"+scope, testOperator, c.limits).want(200)
			m.wait(2)
			if got := m.reportService("hls", server).Public.Full; !maps.Equal(got, c.full) {
				t.Errorf("full with %s: %v, want %v", c.limits, got, c.full)
			}
			m.call("POST", "/v1/play/"+cam+"/admit", "", "").want(c.admit)
			m.call("POST", "/v1/recordings/rc_a/clip", key, "").want(c.clip)
		}
	})
}

func TestServicesInCosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", pricedFleet)
		i := startStepped(t, cfg)
		i.beat(heartbeat.Beat{Node: "eu-origin", Seq: 1, SendMbps: 100, Links: []heartbeat.PeerLink{{URL: "10.0.0.1:99", Inbound: true, Up: true, Mbps: new(100.0)}}})
		i.reportService("archive", apitypes.ServiceReport{Kind: "archive", Region: "us", SendMbps: 100})
		if r := i.fleetOverview().Regions; *r[0].CostPerHour != 0 || *r[1].CostPerHour != 4.5 {
			t.Errorf("an hour costs %v where the archive pulls and %v where it sends, want 0 and 4.5", *r[0].CostPerHour, *r[1].CostPerHour)
		}
		time.Sleep(time.Hour)
		restream := viewing("tn_a", "restream", now(), 20e9)
		restream.Kind = usagerecord.Restream
		i.upload("/v1/usage/running", "archive", restream)
		i.upload("/v1/usage", "archive", viewing("tn_a", "clip", now(), 10e9))
		if got := read[apitypes.Costs](i.call("GET", "/v1/costs", testOperator, "").want(200)).Items; len(got) != 1 || got[0].Region != "us" || got[0].Cost != 3 {
			t.Errorf("costs: %+v", got)
		}
	})
}

// What one instance is told, the other knows. With SQLite they are the same.
func TestInstancesShareServicesAndRecordings(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) {
		i := startStepped(t, fleetSettings(t))
		testSharedServices(t, i, i)
		testSharedRecordings(t, i, i)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		cfg := fleetSettings(t)
		cfg.Store = testpostgres.Start(t).Database()
		a, b := startStepped(t, cfg), startStepped(t, cfg)
		testSharedServices(t, a, b)
		testSharedRecordings(t, a, b)
	})
}

func testSharedServices(t *testing.T, a, b *steppedAPI) {
	expect := func(services int) {
		t.Helper()
		if err := cmp.Or(a.s.services.judge(t.Context()), b.s.services.judge(t.Context())); err != nil {
			t.Fatal(err)
		}
		if rows := b.fleetOverview().Services; len(rows) != services || len(b.s.tracker.Places("token")) != services {
			t.Errorf("services %+v, with the token at %v; want %d", rows, b.s.tracker.Places("token"), services)
		}
	}
	a.reportService("hls", apitypes.ServiceReport{Kind: "hls", Tokens: []string{"other", "token"}})
	a.reportService("hls", apitypes.ServiceReport{Kind: "hls"})
	expect(1)
	a.call("POST", "/v1/fleet/services/hls/report", "the-old-key", `{"kind":"hls"}`).want(401)
	expect(1)
	a.call("DELETE", "/v1/fleet/services/hls", testOperator, "").want(204)
	expect(0)
}

func testSharedRecordings(t *testing.T, a, b *steppedAPI) {
	scope, key := a.account()
	hook, cam := a.addWebhook(key, "https://example.com/").ID, a.stream(key, `{"namespace":"cam"}`)
	a.reportRun(scope + "/cam")
	if !b.streamStatus(key, cam).Recording {
		t.Error("the live run is not known")
	}
	a.reportEnded("one", "rc_a", scope+"/cam", now())
	b.reportEnded("one", "rc_a", scope+"/cam", now())
	b.reportEnded("two", "rc_a", scope+"/cam", now())
	b.reportEnded("one", "rc_short", scope+"/door", now())
	b.reportEnded("one", "rc_old", scope+"/door", now().AddDate(0, 0, -2))
	if got := a.queued(hook); !slices.Equal(got, []string{"recording.ready rc_a " + cam, "recording.ready rc_short "}) {
		t.Errorf("events: %q", got)
	}

	a.call("DELETE", "/v1/recordings/rc_old", key, "").want(202)
	from := now().Truncate(time.Hour).Add(2 * time.Hour)
	for _, at := range []time.Time{from, from.Add(15 * time.Minute), from.Add(90 * time.Minute)} {
		if err := cmp.Or(a.s.store.Ledger().BookStorage(t.Context(), at), b.s.store.Ledger().BookStorage(t.Context(), at)); err != nil {
			t.Fatal(err)
		}
	}
	query := "/v1/usage?by=stream&from=" + from.Format(time.RFC3339) + "&to=" + from.Add(2*time.Hour).Format(time.RFC3339)
	if u := read[UsageDocumentBody](b.call("GET", query, key, "").want(200)); u.StoredBytes != 12e6 || !slices.Equal(u.Usage, []Usage{{Kind: "storage", StoredByteHours: 18e6}}) {
		t.Errorf("usage: %+v", u)
	}
	if sheet := b.call("GET", query+"&format=csv", key, "").body; !strings.Contains(sheet, ",cam,storage,0,0.000,0,0,,9000000") {
		t.Errorf("as CSV:\n%s", sheet)
	}
}
