package control

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// oneServer is the fleet of "moqmesh up", with the default timing.
const oneServer = `{"home":"main","regions":[{"id":"main","origin":{"id":"origin","url":"https://main.example/","viewers":true}}]}`

// reporting is an API in simulated time with its background tasks, and parts that report every two seconds as the test says.
type reporting struct {
	*steppedAPI
	relays   map[string]*heartbeat.Beat
	keys     map[string]string // of the relays that have joined
	services map[string]*apitypes.ServiceReport
	answer   func(*heartbeat.Beat, heartbeat.Reply) // nil = replies are ignored
}

func simulateReports(t *testing.T, test func(*testing.T, *reporting)) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", oneServer)
		r := &reporting{
			relays: map[string]*heartbeat.Beat{"origin": {RelayOK: true}}, keys: map[string]string{},
			services: map[string]*apitypes.ServiceReport{
				"front": {Kind: apitypes.FrontService, Region: "main"}, "ingest": {Kind: apitypes.IngestService, Region: "main"},
				"hls": {Kind: apitypes.HLSService, Region: "main"}, "archive": {Kind: apitypes.ArchiveService, Region: "main"},
			},
		}
		r.start(t, cfg)
		r.wait(4)
		test(t, r)
	})
}

func (r *reporting) start(t *testing.T, cfg conf.Control) {
	r.steppedAPI = startStepped(t, cfg)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	s := r.s
	for _, task := range []func(context.Context) error{s.watchFleet, s.watchStore, s.services.run, s.watchConditions, s.alerts.Run, s.streamWatcher.run, s.checkpoint.SaveMemory} {
		running.Go(func() { _ = task(ctx) }) // until it is cancelled
	}
	stopServer := r.stop
	r.stop = func() {
		cancel()
		running.Wait()
		stopServer()
	}
	t.Cleanup(r.stop)
}

func (r *reporting) restart(t *testing.T) {
	r.stop()
	r.start(t, r.s.cfg)
}

func (r *reporting) wait(seconds int) {
	r.t.Helper()
	for range seconds / 2 {
		for _, id := range slices.Sorted(maps.Keys(r.relays)) {
			b, key := r.relays[id], testMeter
			b.Node, b.Seq, b.ScopeRev = id, b.Seq+1, r.s.docs.Snapshot().Revisions.Scope
			if own := r.keys[id]; own != "" {
				key = own
			}
			body, _ := json.Marshal(b)
			reply := read[heartbeat.Reply](r.call("POST", "/v1/fleet/heartbeat", key, string(body)).want(200))
			if r.answer != nil {
				r.answer(b, reply)
			}
		}
		for id, report := range r.services {
			r.reportService(id, *report)
		}
		synctest.Sleep(2 * time.Second)
	}
}

// expect compares the conditions, and all alerts so far, oldest first.
func (r *reporting) expect(conditions, alerts string) {
	r.t.Helper()
	v := r.fleetOverview()
	var raised, sent []string
	for _, c := range v.Conditions {
		raised = append(raised, strings.TrimSpace(string(c.Code)+" "+c.Node))
	}
	for _, a := range slices.Backward(v.Alerts) {
		sent = append(sent, fmt.Sprintf("%s#%d", a.Type, a.Seq))
	}
	if got := strings.Join(raised, ", "); got != conditions {
		r.t.Errorf("conditions: %q, want %q", got, conditions)
	}
	if got := strings.Join(sent, " "); got != alerts {
		r.t.Errorf("alerts: %q, want %q", got, alerts)
	}
}

// expectHealth compares the detail of a 503 at /v1/health; "" = 200.
func (i *instance) expectHealth(query, want string) {
	i.t.Helper()
	got := i.call("GET", "/v1/health"+query, "", "")
	if want == "" {
		got.want(200)
	} else if detail := read[Problem](got.want(503)).Detail; detail != want {
		i.t.Errorf("/v1/health%s: %q, want %q", query, detail, want)
	}
}

func having(code condition.Code, key, detail string) condition.Report {
	return condition.Report{Conditions: []condition.Condition{condition.New(code, key, detail)}}
}

func (i *instance) scrape() string {
	w := httptest.NewRecorder()
	i.s.inside().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	return w.Body.String()
}

func TestConditionReachesAlertPageAndMetricAndEnds(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		r.expect("", "")
		r.services["front"].Report = having(condition.CertificateNotRenewed, "tls.acme", "<b>refused</b>\x1b[2J")
		r.services["front"].CertificateEnd = time.Date(2000, 2, 3, 4, 5, 0, 0, time.UTC)
		r.wait(2)
		r.relays["origin"].Health = having(condition.DiskFilling, "usage", "")
		r.relays["origin"].Health.Disks = []condition.Disk{{Key: "usage", Free: 3 << 29, Size: 40 << 30}}
		r.wait(2)
		const both, begun = "certificate.not_renewed front, disk.filling origin", "certificate.not_renewed#0 disk.filling#0"
		r.expect(both, begun)
		r.expectHealth("", "")
		page := r.operatorPage()
		for _, want := range []string{
			"All relays work, but a certificate could not be obtained or renewed (and 1 more)", condition.CertificateNotRenewed.Kind().Advice,
			"&lt;b&gt;refused", "1.5 GiB of 40.0 GiB free", "3 Feb 2000 04:05 UTC", "</html>",
		} {
			if !strings.Contains(page, want) || strings.Contains(page, "\x1b") {
				t.Errorf("the page lacks %q:\n%s", want, page)
			}
		}
		const series = `moqmesh_control_conditions{code="disk.filling",key="usage",node="origin",region="main",severity="warning"} 1`
		if got := r.scrape(); !strings.Contains(got, series) {
			t.Errorf("the metrics lack %s:\n%s", series, got)
		}
		r.call("POST", "/v1/fleet/alerts/origin/acknowledge", testOperator, "").want(204)

		r.restart(t)
		r.wait(120)
		r.expect(both, begun)

		r.services["front"].Report, r.relays["origin"].Health.Conditions = condition.Report{}, nil
		r.wait(2)
		r.expect("", begun+" disk.filling.ended#1 certificate.not_renewed.ended#1")
		if v := r.fleetOverview(); len(v.Ongoing) > 0 || v.Headline() != "All relays work" || strings.Contains(r.scrape(), series) {
			t.Errorf("after the cure: %q, %+v", v.Headline(), v.Ongoing)
		}
		if status := read[fleet.Status](r.call("GET", "/v1/status", "", "").want(200)); len(status.Incidents) > 0 || status.State != fleet.Well {
			t.Errorf("the public status has changed: %+v", status)
		}
	})
}

func TestConditionOfSilentServiceStandsUntilItIsForgotten(t *testing.T) {
	simulateReports(t, func(_ *testing.T, r *reporting) {
		r.services["archive"].Report = having(condition.DeletedEarly, "", "")
		r.wait(2)
		delete(r.services, "archive")
		r.wait(120)
		r.expect("service.down archive, recording.deleted_early archive", "recording.deleted_early#0 service.down#0")
		r.expectHealth("", "")
		r.call("DELETE", "/v1/fleet/services/archive", testOperator, "").want(204)
		r.wait(2)
		if v := r.fleetOverview(); len(v.Conditions)+len(v.Ongoing) > 0 {
			r.t.Errorf("still raised: %+v, %+v", v.Conditions, v.Ongoing)
		}
	})
}

func TestSilentFrontRaisesAnAlert(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		front := r.services["front"]
		delete(r.services, "front")
		r.wait(6)
		r.expect("", "")
		r.wait(6)
		r.expect("server.silent api", "server.silent#0")
		r.services["front"] = front
		r.wait(64)
		r.expect("", "server.silent#0 server.silent.ended#1")
	})
}

func TestEndOfAConditionThatGotWorse(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		r.services["archive"].Report = having(condition.DiskFilling, "recordings", "")
		r.wait(70)
		r.services["archive"].Report = having(condition.DiskFull, "recordings", "")
		r.wait(2)
		r.expect("disk.full archive", "disk.filling#0 disk.filling.ended#1 disk.full#0")
		if got := r.fleetOverview().Alerts[1].Reason; got != "now a disk is full" {
			t.Errorf("the end has the reason %q", got)
		}
	})
}

func TestFlappingConditionAlertsTwiceAMinute(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		for range 45 {
			r.services["hls"].Report = having("future.trouble", "", "")
			r.wait(2)
			r.services["hls"].Report = having(condition.StoreDown, "", "") // only the API may say that
			r.wait(2)
		}
		if alerts := r.fleetOverview().Alerts; len(alerts) > 6 || len(alerts) < 5 || alerts[len(alerts)-1].Type != "future.trouble" {
			t.Errorf("alerts in three minutes: %+v", alerts)
		}
	})
}

func TestConditionAlertsAreBounded(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		var many condition.Set
		for i := range condition.MaxConditions {
			many.Raise(condition.CredentialExpiring, strconv.Itoa(i), "")
		}
		for i := range 10 {
			r.services[fmt.Sprint("archive-", i)] = &apitypes.ServiceReport{Kind: apitypes.ArchiveService, Report: many.Report(time.Now())}
		}
		r.wait(2)
		r.services["archive"].Report = having(condition.DiskFull, "recordings", "")
		r.wait(2)
		v := r.fleetOverview()
		if len(v.Ongoing) != services.MaxConditions+1 || v.Ongoing[0].Type != "disk.full" || len(v.Conditions) != 10*condition.MaxConditions+1 {
			t.Errorf("%d alerts for %d conditions", len(v.Ongoing), len(v.Conditions))
		}
		if !strings.Contains(r.log.String(), "too many conditions at once") {
			t.Error("the log does not say that alerts wait")
		}
	})
}

func TestLiveStreamWithoutTranscoder(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		scope, key := r.transcodingAccount()
		stream := r.stream(key, `{"namespace":"show","transcode":true}`)
		r.wait(20)
		r.expect("", "")
		r.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200)
		tokens := read[struct{ Tokens []struct{ ID string } }](r.call("GET", "/v1/tokens", testOperator, "").want(200)).Tokens
		r.relays["origin"].Live = &heartbeat.Live{Added: []string{tokens[0].ID}}
		r.wait(20)
		r.expect("transcode.missing", "transcode.missing#0")
		if got := r.fleetOverview().Conditions; len(got) != 1 || got[0].Detail != scope+"/show" {
			t.Errorf("the condition does not name the stream: %+v", got)
		}
		worker := &apitypes.ServiceReport{Kind: apitypes.TranscodeService, Full: true, Encoding: []string{scope + "/other"}}
		r.services["worker"] = worker
		r.wait(60)
		r.expect("transcode.missing", "transcode.missing#0")
		worker.Encoding = []string{scope + "/show"}
		r.wait(6)
		r.expect("", "transcode.missing#0 transcode.missing.ended#1")
	})
}

func TestHealthFollowsWhatServes(t *testing.T) {
	testtool.Slow(t)
	expired := having(condition.CertificateExpired, "tls.cert", "")
	for want, fault := range map[string]func(*reporting){
		"no relay takes new viewers; no relay takes publishers": func(r *reporting) { delete(r.relays, "origin") },
		"no relay takes new viewers":                            func(r *reporting) { r.relays["origin"].RelayRefuses = "limits.sessions is reached" },
		"no ingest works":                                       func(r *reporting) { delete(r.services, "ingest") },
		"no HLS server works":                                   func(r *reporting) { r.services["hls"].Unready = "no relay" },
		"no ingest works; no HLS server works":                  func(r *reporting) { r.services["ingest"].Report, r.services["hls"].Report = expired, expired },
		"a certificate has expired":                             func(r *reporting) { r.services["front"].Report = expired },
	} {
		t.Run(want, func(t *testing.T) {
			simulateReports(t, func(t *testing.T, r *reporting) {
				r.expectHealth("", "")
				fault(r)
				r.wait(12)
				r.expectHealth("", want)
				r.restart(t)
				if want != "a certificate has expired" { // which the front answers itself until it has reported again
					r.expectHealth("", want)
				}
				r.wait(4)
				r.expectHealth("?region=main", want)
				r.relays["origin"] = &heartbeat.Beat{RelayOK: true, Instance: "new"}
				for _, kind := range []string{apitypes.FrontService, apitypes.IngestService, apitypes.HLSService} {
					r.services[kind] = &apitypes.ServiceReport{Kind: kind, Region: "main"}
				}
				r.wait(2)
				r.expectHealth("", "")
			})
		})
	}
}

// Viewers are sent to relays that have not reported since a start, so what worked just before that counts until it is overdue.
func TestHealthAfterARestart(t *testing.T) {
	const noRelay, noServices = "no relay takes new viewers; no relay takes publishers", "no ingest works; no HLS server works"
	simulateReports(t, func(t *testing.T, r *reporting) {
		r.restart(t)
		r.expectHealth("", "")
		time.Sleep(fleet.DefaultDownAfter)
		r.expectHealth("", noRelay)
		time.Sleep(services.DownAfter - fleet.DefaultDownAfter)
		r.expectHealth("", noRelay+"; "+noServices)

		r.wait(4)
		r.expectHealth("", "")
		r.stop()
		time.Sleep(services.DownAfter)
		r.restart(t)
		r.expectHealth("", noServices)
	})
}

func TestHealthOfOneRegion(t *testing.T) {
	simulateReports(t, func(_ *testing.T, r *reporting) {
		r.services["ingest-2"] = &apitypes.ServiceReport{Kind: apitypes.IngestService, Region: "second"}
		delete(r.services, "ingest")
		r.wait(12)
		r.expectHealth("", "")
		r.expectHealth("?region=second", "")
		r.expectHealth("?region=main", "no ingest works")
	})
}

// The front reports to one instance. Both show its condition, one alerts, and both answer 503 without PostgreSQL.
func TestInstancesShareConditions(t *testing.T) {
	bodies := make(chan string, 100)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
	}))
	defer hook.Close()
	cfg, postgres := fleetSettings(t), testpostgres.Start(t)
	cfg.Store, cfg.AlertURLFile = postgres.Database(), write(t, "hook", hook.URL)
	a, b := startHeard(t, cfg), startHeard(t, cfg)
	eventually(t, "one leads", func() bool { return a.s.store.Leads() != b.s.store.Leads() })
	if a.s.store.Leads() {
		a, b = b, a
	}
	eventually(t, "the leader has sent the alert, and the other instance knows that", func() bool {
		a.reportService("front", apitypes.ServiceReport{Kind: apitypes.FrontService, Region: "east", Report: having(condition.DiskFull, "state folder", "")})
		return len(bodies) > 0 && len(a.fleetOverview().Ongoing) == 1 && len(a.s.alerts.Waiting()) == 0
	})
	want := `"severity":"critical","advice":"` + condition.DiskFull.Kind().Advice
	if got := <-bodies; len(bodies) > 0 || !strings.HasPrefix(got, `{"type":"disk.full"`) || !strings.Contains(got, want) {
		t.Errorf("the webhook got %s, and %d more", got, len(bodies))
	}
	b.expectHealth("", "")
	postgres.Kill()
	eventually(t, "health fails", func() bool { return !b.s.docs.Up() })
	b.expectHealth("", "the store seats no new viewers")
}
