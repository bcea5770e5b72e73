package meter

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/test/testdisk"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
)

const (
	scope1  = `{"rev":1,"keys":[],"scopes":{"tn_x":{}}}`
	scope2  = `{"rev":2,"keys":[],"scopes":{"tn_x":{},"tn_y":{}}}`
	routes1 = `{"namespaces":{"tn_x":{"demo/cam":"https://origin/"}}}`
)

func scope(rev uint64, content string) *heartbeat.Document {
	return &heartbeat.Document{Rev: rev, Content: []byte(content)}
}

// pass advances the time and lets all goroutines finish.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// bubble runs a test in simulated time, with a directory and a host.
func bubble(t *testing.T, test func(t *testing.T, f folder, h *host, api *fakeAPI)) {
	f := newFolder(t)
	synctest.Test(t, func(t *testing.T) {
		api := &fakeAPI{}
		test(t, folder{t, f.dir}, &host{apis: map[string]*fakeAPI{"api": api}}, api)
	})
}

// A complete exchange: the state of the relay is reported, and the orders are carried out.
func TestMeter(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		relay := &fakeRelay{live: []string{"a", "b"}}
		h.run(relay)
		api.reply = heartbeat.Reply{Close: []string{"b"}, Scope: scope(1, scope1), Routes: scope(7, routes1)}
		defer start(t, h, f.config("api"))()
		pass(period + time.Second)
		b, n := api.last()
		if n != 2 || !b.RelayOK || b.Node != "edge1" || b.RelayID != "7" || b.RelayURL != "https://edge1/" || !slices.Equal(b.Closed, []string{"b"}) || b.ScopeRev != 1 || b.RoutesRev != 7 {
			t.Errorf("beat %d: %+v", n, b)
		}
		if got := relay.State().Live; !slices.Equal(got, []string{"a"}) {
			t.Errorf("the relay has %q, want b closed", got)
		}
		if f.read("scope.json") != scope1 || f.upstream() != "https://origin/" {
			t.Errorf("scope file %s, upstream %s", f.read("scope.json"), f.upstream())
		}
		api.set(func(a *fakeAPI) { a.reply.NextS = 4 })
		pass(time.Minute)
		if _, n := api.last(); n != 2+1+14 {
			t.Errorf("%d beats, want one every 4 s", n)
		}
	})
}

// An agent started before its relay reports it as soon as it is up. If a relay starts with an empty coordinator file,
// its routes are restored in the next round, even without an API.
func TestMeterBeforeRelay(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		api.reply = heartbeat.Reply{Routes: scope(7, routes1), Close: []string{"a"}}
		defer start(t, h, f.config("api"))()
		pass(time.Minute)
		if b, n := api.last(); n < 30 || b.RelayOK || b.Live == nil || len(b.Closed) > 0 {
			t.Errorf("before the relay, beat %d: %+v", n, b)
		}
		f.write("coordinator.json", "")
		h.run(&fakeRelay{live: []string{"a"}})
		api.set(func(a *fakeAPI) { a.fault = func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) } })
		pass(period + time.Second)
		if f.upstream() != "https://origin/" {
			t.Errorf("the upstream is %q", f.upstream())
		}
		api.set(func(a *fakeAPI) { a.fault = nil })
		pass(tasklog.LongestWait + 2*period)
		if b, _ := api.last(); !b.RelayOK || b.Sessions != 0 || len(api.reply.Close) > 0 {
			t.Errorf("with the relay: %+v, still to close %q", b, api.reply.Close)
		}
	})
}

// The scope file is restored after any change by others.
func TestMeterRepairsTheScopeFile(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		api.reply = heartbeat.Reply{Scope: scope(1, scope1)}
		defer start(t, h, f.config("api"))()
		for _, content := range []string{"", "garbage", scope1[:20], scope2} {
			pass(2 * period)
			if got := f.read("scope.json"); got != scope1 {
				t.Errorf("the scope file holds %q", got)
			}
			f.write("scope.json", content)
		}
		os.Remove(f.path("scope.json"))
		pass(2 * period)
		if got := f.read("scope.json"); got != scope1 {
			t.Errorf("the scope file holds %q", got)
		}
	})
}

// If an API fails in any way, the agent retries soon, changes nothing at the relay, and does not delay other APIs.
func TestMeterBadAPI(t *testing.T) {
	testtool.Slow(t)
	for name, fault := range map[string]func(w http.ResponseWriter, req *http.Request){
		"slow":    func(_ http.ResponseWriter, req *http.Request) { <-req.Context().Done() },
		"down":    func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(502) },
		"refuses": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(401) },
		"rubbish": func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<html>") },
		"moved": func(w http.ResponseWriter, req *http.Request) {
			http.Redirect(w, req, "http://relay/", http.StatusFound)
		},
		"bad documents": func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `{"ack":1,"scope":{"rev":9,"content":{"keys":1}},"routes":{"rev":9,"content":[]}}`)
		},
		"endless": func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `{"close":["`+strings.Repeat("a", heartbeat.MaxReply)+`"]}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
				h.run(&fakeRelay{})
				other := &fakeAPI{}
				h.apis["other"] = other
				api.reply = heartbeat.Reply{Scope: scope(1, scope1), Routes: scope(1, routes1)}
				defer start(t, h, f.config("api", "other"))()
				pass(period + time.Second)
				api.set(func(a *fakeAPI) { a.fault = fault })
				pass(time.Minute)
				if f.read("scope.json") != scope1 || f.upstream() != "https://origin/" {
					t.Errorf("scope file %s, upstream %s", f.read("scope.json"), f.upstream())
				}
				if _, n := other.last(); n < 31 {
					t.Errorf("the other API got %d beats", n)
				}
				_, before := api.last()
				api.set(func(a *fakeAPI) { a.fault, a.reply.Scope = nil, scope(12, scope2) })
				pass(tasklog.LongestWait + 2*period)
				if _, n := api.last(); n <= before || f.read("scope.json") != scope2 {
					t.Errorf("afterwards: %d beats after %d, scope file %s", n, before, f.read("scope.json"))
				}
			})
		})
	}
}

// Heartbeats are on time even if the coordinator file is locked and the relay is slow.
func TestBeatsWaitForNothing(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		h.run(&fakeRelay{})
		held, err := os.Open(f.write("coordinator.json", "{}"))
		if err != nil {
			t.Fatal(err)
		}
		defer held.Close()
		if err := syscall.Flock(int(held.Fd()), syscall.LOCK_EX); err != nil {
			t.Fatal(err)
		}
		api.reply = heartbeat.Reply{Routes: scope(1, routes1)}
		h.apis["relay"] = &fakeAPI{fault: func(_ http.ResponseWriter, req *http.Request) { <-req.Context().Done() }}
		defer start(t, h, f.config("api"))()
		pass(time.Minute)
		for i, at := range api.times[1:] {
			if d := at.Sub(api.times[i]); d != period {
				t.Errorf("%v between beats %d and %d", d, i+1, i+2)
			}
		}
		if b, n := api.last(); n < 29 || b.RelayOK || b.Live != nil || b.RoutesRev != 0 {
			t.Errorf("beat %d: %+v", n, b)
		}
		held.Close()
		pass(2 * period)
		if f.upstream() != "https://origin/" {
			t.Errorf("after the lock was given back the upstream is %q", f.upstream())
		}
	})
}

// With a full disk the files keep their content, and are updated once there is space.
func TestMeterFullDisk(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		api.reply = heartbeat.Reply{Scope: scope(1, scope1), Routes: scope(1, routes1)}
		defer start(t, h, f.config("api"))()
		pass(period + time.Second)
		lift := testdisk.Limit(t, 1<<20) // the test itself writes a log of some kilobytes
		defer lift()
		long := strings.Repeat("x", 1<<20)
		scopes := `{"rev":2,"keys":[],"scopes":{"tn_` + long + `":{}}}`
		routes := `{"namespaces":{"tn_x":{"demo/cam":"https://other/","` + long + `":"https://other/"}}}`
		api.set(func(a *fakeAPI) { a.reply = heartbeat.Reply{Scope: scope(2, scopes), Routes: scope(2, routes)} })
		pass(5 * period)
		if f.read("scope.json") != scope1 || f.upstream() != "https://origin/" {
			t.Errorf("scope file %s, upstream %s", f.read("scope.json"), f.upstream())
		}
		if b, _ := api.last(); b.ScopeRev != 1 || b.RoutesRev != 1 {
			t.Errorf("revisions %d and %d are reported", b.ScopeRev, b.RoutesRev)
		} else if want := "write " + f.path("scope.json") + ": file too large"; b.ScopeTrouble != want {
			t.Errorf("trouble with the scope file: %q, want %q", b.ScopeTrouble, want)
		}
		lift()
		pass(2 * period)
		if b, _ := api.last(); b.ScopeRev != 2 || b.ScopeTrouble != "" {
			t.Errorf("with room revision %d is reported, and %q", b.ScopeRev, b.ScopeTrouble)
		}
		if f.read("scope.json") != scopes || f.upstream() != "https://other/" {
			t.Errorf("with room: scope file %.80s, upstream %s", f.read("scope.json"), f.upstream())
		}
		left, err := os.ReadDir(f.dir)
		if err != nil || len(left) != 4 {
			t.Errorf("files left: %v, %v", left, err)
		}
	})
}

// An older API rejects a heartbeat with an unknown field.
func TestOlderAPI(t *testing.T) {
	testtool.Slow(t)
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		api.reply = heartbeat.Reply{Scope: scope(1, scope1)}
		var refused atomic.Int32
		api.fault = func(w http.ResponseWriter, req *http.Request) {
			body, _ := io.ReadAll(req.Body)
			if strings.Contains(string(body), `"scope_trouble"`) {
				refused.Add(1)
				w.WriteHeader(http.StatusBadRequest)
				io.WriteString(w, `{"title":"Bad Request","status":400,"detail":"unknown field \"scope_trouble\""}`)
				return
			}
			req.Body = io.NopCloser(bytes.NewReader(body))
			api.take(w, req)
		}
		c := f.config("api")
		c.ScopeFile = f.path("none/scope.json") // cannot be written
		defer start(t, h, c)()
		pass(10 * period)
		if _, n := api.last(); n < 9 || refused.Load() != 1 {
			t.Errorf("%d beats were taken and %d refused, want all, and one", n, refused.Load())
		}
		pass(again)
		if refused.Load() != 2 {
			t.Errorf("after %v %d beats were refused, want the field tried once more", again, refused.Load())
		}
	})
}

// A new process removes or keeps the entries of an earlier one in the coordinator file while no API responds.
func TestMeterRemembersItsRoutes(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		api.reply = heartbeat.Reply{Routes: scope(1, routes1)}
		stop := start(t, h, f.config("api"))
		pass(period + time.Second)
		stop()
		f.write("coordinator.json", "")
		down := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) }
		api.set(func(a *fakeAPI) { a.fault = down })
		stop = start(t, h, f.config("api"))
		pass(period)
		if f.upstream() != "https://origin/" {
			t.Errorf("without the API the upstream is %q", f.upstream())
		}
		stop()
		api.set(func(a *fakeAPI) { a.fault, a.reply.Routes = nil, scope(2, `{"namespaces":{}}`) })
		defer start(t, h, f.config("api"))()
		pass(period + time.Second)
		if f.upstream() != "" {
			t.Errorf("a route that is wanted no more leads to %q", f.upstream())
		}
	})
}

// A coordinator file with a typo is saved before it is replaced.
func TestMeterKeepsADamagedFile(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		api.reply = heartbeat.Reply{Routes: scope(1, routes1)}
		defer start(t, h, f.config("api"))()
		pass(period + time.Second)
		typo := `{"namespaces":{"/mine":{"x":"https://mine/"},}}`
		f.write("coordinator.json", typo)
		pass(2 * period)
		if f.upstream() != "https://origin/" || f.read("coordinator.json.damaged") != typo {
			t.Errorf("the upstream is %q, and kept is %q", f.upstream(), f.read("coordinator.json.damaged"))
		}
	})
}

// An agent without these files receives them once, not with every reply.
func TestMeterWithoutFiles(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		h.run(&fakeRelay{})
		api.reply = heartbeat.Reply{Scope: scope(3, scope1), Routes: scope(4, routes1)}
		c := f.config("api")
		c.ScopeFile, c.CoordinatorFile = "", ""
		defer start(t, h, c)()
		pass(period + time.Second)
		if b, _ := api.last(); b.ScopeRev != 3 || b.RoutesRev != 4 {
			t.Errorf("revisions %d and %d are reported", b.ScopeRev, b.RoutesRev)
		}
		if left, err := os.ReadDir(f.dir); err != nil || len(left) != 1 {
			t.Errorf("files: %v, %v, want the key alone", left, err)
		}
	})
}

// Every usage record is uploaded at least once, from the last position, and those that the API rejects are reported as lost.
func TestMeterUsage(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		c := f.config("away", "api")
		c.Log, c.Node, c.RelayID = f.path("sessions.jsonl"), "", "edge1"
		h.apis["away"] = &fakeAPI{fault: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) }}
		stop := start(t, h, c)
		pass(period)
		f.write("sessions.jsonl", line("a")+line("b")+line("poison")+line("c"))
		pass(5 * period)
		stop()
		log, err := os.OpenFile(c.Log, os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		io.WriteString(log, line("d"))
		defer start(t, h, c)()
		pass(period)
		if len(api.usage) != 5 || !strings.HasPrefix(api.usage[2], "lost-") || !slices.Equal(api.usage, []string{"a", "b", api.usage[2], "c", "d"}) {
			t.Errorf("usage %q", api.usage)
		}
		if _, n := api.last(); n != 0 {
			t.Errorf("%d beats without a node", n)
		}
	})
}

func TestOnceAndDryRun(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		newMeter := func() *Meter {
			t.Helper()
			m, err := New(t.Context(), f.config("api"), Options{Transport: h, Version: "1.2"})
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		var out strings.Builder
		if err := newMeter().DryRun(t.Context(), &out); err != nil || !strings.Contains(out.String(), `"agent_version": "1.2"`) {
			t.Errorf("DryRun: %s, %v", out.String(), err)
		}
		if _, n := api.last(); n > 0 {
			t.Error("a dry run sends a beat")
		}
		if err := newMeter().Once(t.Context()); err == nil || err.Error() != "the admin port at http://relay does not answer" {
			t.Errorf("Once without a relay: %v", err)
		}
		h.run(&fakeRelay{})
		api.reply.Scope = scope(1, scope1)
		if err := newMeter().Once(t.Context()); err != nil || f.read("scope.json") != scope1 {
			t.Errorf("Once: %v, scope file %s", err, f.read("scope.json"))
		}
		api.fault = func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(400)
			io.WriteString(w, `{"detail":"no such node"}`)
		}
		if err := newMeter().Once(context.Background()); err == nil || err.Error() != "no heartbeat to http://api: status 400: no such node" {
			t.Errorf("Once refused: %v", err)
		}
	})
}

// A relay's last sessions end just before its agent stops, and in a container the log is deleted with them.
func TestMeterUploadsUsageWhenItStops(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
			c := f.config("api")
			c.Log, c.Node, c.RelayID = f.path("sessions.jsonl"), "", "edge1"
			stop := start(t, h, c)
			pass(period / 2)
			var lines strings.Builder
			for i := range usageupload.MaxRecords + 1 {
				lines.WriteString(line(strconv.Itoa(i)))
			}
			f.write("sessions.jsonl", lines.String())
			wantRecords, wantTime := usageupload.MaxRecords+1, time.Duration(0)
			if hangs {
				api.set(func(a *fakeAPI) { a.fault = func(_ http.ResponseWriter, req *http.Request) { <-req.Context().Done() } })
				wantRecords, wantTime = 0, usageupload.FlushTimeout
			}
			began := time.Now()
			stop()
			if took := time.Since(began); len(api.usage) != wantRecords || took != wantTime {
				t.Errorf("API hangs = %v: %d records in %v, want %d in %v", hangs, len(api.usage), took, wantRecords, wantTime)
			}
		})
	}
}

// A pod's log goes with it, so its agent stays until the API is back, or its time is up.
func TestMeterWaitsForTheAPIWhenItStops(t *testing.T) {
	for outage, wantRecords := range map[time.Duration]int{time.Minute: 1, time.Hour: 0} {
		bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
			c := f.config("api")
			c.Log, c.Node, c.RelayID, c.UsageTimeout = f.path("sessions.jsonl"), "", "edge1", 2*time.Minute
			api.set(func(a *fakeAPI) {
				a.fault = func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }
			})
			f.write("sessions.jsonl", line("last"))
			stop := start(t, h, c)
			pass(period / 2)
			began := time.Now()
			defer time.AfterFunc(outage, func() { api.set(func(a *fakeAPI) { a.fault = nil }) }).Stop()
			stop()
			if took := time.Since(began); len(api.usage) != wantRecords || took > min(outage+tasklog.LongestWait, c.UsageTimeout) {
				t.Errorf("with an outage of %v: %d records after %v, want %d", outage, len(api.usage), took, wantRecords)
			}
		})
	}
}
