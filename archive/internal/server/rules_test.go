package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

func recordNothing(c *conf.Config) { c.Record.Broadcasts = nil }

// skew is how far the API's clock is from ours.
const skew = -3 * time.Hour

// told gives the archive an answer of the API.
func (r *rig) told(streams map[string]apitypes.Owner, handovers map[string]apitypes.Handover) {
	now := time.Now()
	r.useRules(r.rules.Load().next(now, apitypes.RecordingRules{Rev: "1", Now: now.Add(skew), Owners: &apitypes.Owners{Streams: maps.Clone(streams), Handovers: handovers}}))
	synctest.Wait()
}

// expectGroups compares the groups of which a run has anything with ranges, each given by its first and last.
func (r *rig) expectGroups(broadcast, run string, ranges ...int) {
	r.t.Helper()
	synctest.Wait()
	var got, want []int
	for pair := range slices.Chunk(ranges, 2) {
		for group := pair[0]; group <= pair[1]; group++ {
			want = append(want, group)
		}
	}
	for group := range 100 {
		for _, err := range r.store.Run(broadcast, run).Track("data").Stored(r.t.Context(), uint64(group)) {
			if err == nil {
				got = append(got, group)
			}
			break
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("%s has the groups %v, want %v", broadcast, got, want)
	}
}

func TestNothingIsStoredWhileRecordingIsOff(t *testing.T) {
	patterns := func(r *rig, on bool) { r.cfg.Record.Broadcasts = map[bool][]string{true: {"a/**"}}[on] }
	for name, turn := range map[string]func(r *rig, on bool){
		"reload":  func(r *rig, on bool) { patterns(r, on); check(r.t, r.Reload(r.cfg)) },
		"restart": func(r *rig, on bool) { patterns(r, on); r.stop(); r.start() },
		"API": func(r *rig, on bool) {
			r.told(map[string]apitypes.Owner{"a/cam": {ID: "st_a", Record: on, Since: time.Now().Add(skew)}}, nil)
		},
		"API of 0.3.0": func(r *rig, on bool) {
			r.useRules(r.rules.Load().next(time.Now(), apitypes.RecordingRules{Rev: "1", Streams: map[bool][]string{true: {"a/cam"}}[on]}))
		},
	} {
		for _, run := range []string{"ours", ""} {
			t.Run(name+"/"+run, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t, recordNothing)
					time.Sleep(5 * time.Second)
					p := r.publish("a/cam", "a", run)
					p.send(time.Second / 4)
					for _, on := range []bool{true, false, true} {
						p.send(10 * time.Second)
						turn(r, on)
						synctest.Wait()
					}
					p.send(5 * time.Second)
					r.kill() // what a failure costs is still fetched
					p.send(5 * time.Second)
					patterns(r, true)
					if r.start(); strings.HasPrefix(name, "API") { // the rig has none to ask, so to the patterns this is a switch
						p.send(5 * time.Second)
						r.expectGroups("a/cam", "", 10, 20, 30, 35, 40, 45)
						return
					}
					p.send(5 * time.Second)
					r.expectGroups("a/cam", "", 10, 20, 30, 45)
					if lost := r.store.Counters.Lost.Load(); lost != 0 {
						t.Errorf("%d groups count as lost", lost)
					}
				})
			})
		}
	}
}

// A restarted archive cannot tell since when a broadcast has been on the air.
func TestRestartSoonAfterRecordingIsSwitchedOn(t *testing.T) {
	for name, test := range map[string]struct {
		before time.Duration // for which the broadcast is on the air before the switch
		want   []int
	}{"a broadcast that began later": {0, []int{0, 19}}, "one that began earlier": {5500 * time.Millisecond, []int{6, 25}}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, recordNothing)
				r.stop()
				var p *publisher
				if test.before > 0 {
					p = r.publish("a/cam", "a", "run")
					p.send(test.before)
				}
				r.cfg.Record.Broadcasts = []string{"a/**"}
				switched, err := json.Marshal(&notes{Selections: []selection{{Patterns: r.cfg.Record.Broadcasts, Since: time.Now()}, {}}})
				check(t, err)
				check(t, os.WriteFile(r.cfg.Folder+"/archive.notes", switched, 0o600)) // as the last act of the process
				if p == nil {
					time.Sleep(time.Second)
					p = r.publish("a/cam", "a", "run")
				}
				p.send(10 * time.Second)
				r.start()
				p.send(10 * time.Second)
				r.expectGroups("a/cam", "", test.want...)
			})
		})
	}
}

func TestNewStreamIsRecordedFromItsFirstFrame(t *testing.T) {
	for name, edit := range map[string]func(*conf.Config){"by the API": recordNothing, "also by a pattern": func(*conf.Config) {}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, edit)
				r.told(nil, nil)
				created := time.Now().Add(skew)
				time.Sleep(5 * time.Second)
				p := r.publish("a/cam", "a", "run")
				p.send(3 * time.Second)
				r.told(map[string]apitypes.Owner{"a/cam": {ID: "st_a", Record: true, Since: created}}, nil)
				p.send(3 * time.Second)
				r.expectGroups("a/cam", r.only().Run, 0, 5)
			})
		})
	}
}

// The publisher of a deleted stream stays on the air until its relay knows, and one with an operator's token for good.
func TestRunIsNotContinuedForAnotherOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, recordNothing)
		above := map[string]apitypes.Owner{"a/show": {ID: "st_show", Record: true}}
		r.told(map[string]apitypes.Owner{"a/show": above["a/show"], "a/show/back": {ID: "st_back", Record: true}, "a/show/off": {ID: "st_off"}}, nil)
		r.publish("a/show/off", "off", "run").send(3 * time.Second)
		if runs := r.store.All(); len(runs) > 0 {
			t.Errorf("%s is recorded for the stream above it", runs[0].Broadcast)
		}
		p := r.publish("a/show/back", "a", "run")
		p.send(5 * time.Second)
		r.told(above, map[string]apitypes.Handover{"a/show/back": {At: time.Now().Add(skew), Pending: true}})
		if got := r.call("POST", "/open/a/show/back?run=run"); got.Code != 404 || len(r.origin.Paths("a/show/back/.rewind", moq.Reader{})) > 0 {
			t.Errorf("the run of the deleted stream is at the relays: %d", got.Code)
		}
		p.send(5 * time.Second)
		if n := r.log.Count("not recording yet"); n != 1 {
			t.Errorf("the wait is logged %d times, want once", n)
		}
		r.told(above, nil)
		p.send(5 * time.Second)
		r.expectGroups("a/show/back", "run", 0, 4)
		r.expectGroups("a/show/back", "", 10, 14)
		if owner := r.store.Run("a/show/back", "").Provenance().Owner.ID; owner != "st_show" {
			t.Errorf("the new run belongs to %s", owner)
		}
	})
}

func TestAccountsShareTheRecorder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Record.MaxBroadcasts = 6 })
		for i := range 8 {
			r.publish(fmt.Sprint("greedy/show/", i), "a", "run")
		}
		r.publish("modest/cam", "b", "run").send(5 * time.Second)
		r.expectGroups("modest/cam", "run", 0, 4)
		if recording, refused := r.recorder.Recording(), r.recorder.Refused(); recording != 6 || refused != 3 {
			t.Errorf("%d are recorded and %d refused, want 6 and 3", recording, refused)
		}
		var report apitypes.ServiceReport
		r.asService(*r.settings.Load()).Describe(&report)
		if want := []apitypes.Shortage{{Resource: "broadcasts", Scope: "greedy"}}; !slices.Equal(report.Shortages, want) {
			t.Errorf("it reports the shortages %v, want %v", report.Shortages, want)
		}
	})
}

func TestAccountsShareTheTracks(t *testing.T) {
	testtool.Slow(t)
	t.Setenv("GOMEMLIMIT", "256MiB") // room for 1,024 tracks
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(256 << 20))
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var renditions strings.Builder
		for i := range 253 {
			fmt.Fprintf(&renditions, `"%d":{"codec":"x"},`, i)
		}
		for i := range 6 {
			catalog := fmt.Appendf(nil, `{"run":"run","video":{"renditions":{%s"data":{"codec":"x"}}}}`, &renditions)
			check(t, r.publish(fmt.Sprint("greedy/", i), "a", "run").catalog.WriteGroup(1, moq.Frame{Payload: catalog}))
			synctest.Wait()
		}
		expect := func(wantRecording, wantRefused int) {
			t.Helper()
			if recording, refused := r.recorder.Recording(), r.recorder.Refused(); recording != wantRecording || refused != wantRefused {
				t.Errorf("%d are recorded and %d refused, want %d and %d", recording, refused, wantRecording, wantRefused)
			}
		}
		expect(4, 2)
		modest := r.publish("modest/cam", "b", "run")
		modest.send(5 * time.Second)
		r.expectGroups("modest/cam", "run", 0, 4)
		expect(4, 3)
		modest.end()
		time.Sleep(15 * time.Second)
		expect(4, 2)
	})
}

// After the API's store is restored from an older backup, the publisher of a stream that it lacks is still on the air.
func TestVanishedStreamIsNotRecordedForAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, recordNothing)
		above := apitypes.Owner{ID: "st_show", Record: true}
		both := map[string]apitypes.Owner{"a/show": above, "a/show/secret": {ID: "st_secret", Record: true}}
		r.told(both, nil)
		p := r.publish("a/show/secret", "a", "run")
		p.send(5 * time.Second)
		r.told(map[string]apitypes.Owner{"a/show": above}, nil)
		p.send(5 * time.Second)
		r.told(both, nil) // it was the wrong store
		p.send(5 * time.Second)
		r.expectGroups("a/show/secret", r.only().Run, 0, 4, 10, 14)
	})
}

// An older backup says that recording was never switched off.
func TestRestoredSwitchReachesNotBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, recordNothing)
		r.told(map[string]apitypes.Owner{"a/cam": {ID: "st_a"}}, nil)
		time.Sleep(5 * time.Second)
		p := r.publish("a/cam", "a", "run")
		p.send(10 * time.Second)
		r.told(map[string]apitypes.Owner{"a/cam": {ID: "st_a", Record: true, Since: time.Now().Add(skew - time.Hour)}}, nil)
		p.send(4500 * time.Millisecond)
		r.told(nil, nil)
		time.Sleep(time.Minute)
		if r.expectGroups("a/cam", "run", 10, 14); r.store.Counters.Lost.Load() > 0 {
			t.Error("the group in which recording was switched off counts as lost")
		}
	})
}

// A standby has the same show in its cache, and the archive first hears of it when it takes over.
func TestStandbyBringsNothingBack(t *testing.T) {
	for name, exclude := range map[string]func(*rig){
		"switched on": func(r *rig) { r.cfg.Record.Broadcasts = []string{"**"}; check(r.t, r.Reload(r.cfg)) },
		"deleted":     func(r *rig) { check(r.t, r.deleteRuns(r.t.Context(), r.store.All(), "anna")) },
	} {
		for _, withdrawnFirst := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", withdrawnFirst), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t, func(c *conf.Config) {
						if name != "deleted" {
							recordNothing(c)
						}
					})
					time.Sleep(5 * time.Second)
					first, standby := r.publish("a/cam", "a", "first"), r.publish(".aside", "b", "standby")
					standby.send(10 * time.Second)
					exclude(r)
					standby.send(2 * time.Second)
					if withdrawnFirst {
						first.vanish()
					}
					r.origin.Publish("a/cam", standby.broadcast)
					standby.send(3 * time.Second)
					r.expectGroups("a/cam", "standby", 12, 14)
				})
			})
		}
	}
}
