package control

import (
	"database/sql"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestRestartKeepsThePlan(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
		f.goLive()
		f.pass(4 * time.Minute) // until the plan has nothing left to tidy
		lists, issued := f.lists(), *f.planStatus().Issued
		f.restartWith(hubFleet(withTrees))
		f.expectParents("before any heartbeat", "east", throughHub)
		f.pass(2 * time.Minute)
		if diff := cmp.Diff(lists, f.lists()); diff != "" {
			t.Errorf("the lists of peers (-before +after):\n%s", diff)
		}
		if got := *f.planStatus().Issued; !got.Equal(issued) || f.s.planning.Issued() > 0 {
			t.Errorf("the plan is of %v, want that of %v", got, issued)
		}
	})
}

func TestUnusablePlanIsReplaced(t *testing.T) {
	testtool.Slow(t)
	for name, spoil := range map[string]func(string) string{
		"cut short":       func(note string) string { return note[:len(note)/2] },
		"newer":           strings.NewReplacer(`"format":1`, `"format":2`).Replace,
		"of another type": strings.NewReplacer(`"links":[`, `"links":7,"other":[`).Replace,
		"inconsistent":    strings.NewReplacer(`"regions":["east",`, `"regions":[`).Replace,
	} {
		t.Run(name, func(t *testing.T) {
			simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
				f.goLive()
				f.pass(untilPlanned)
				if _, err := f.s.store.ChangeNote(t.Context(), time.Now(), "trees", func(note string) (string, error) { return spoil(note), nil }); err != nil {
					t.Fatal(err)
				}
				f.restartWith(hubFleet(withTrees))
				f.expectParents("with the unusable plan", "east", "asia< north<")
				f.pass(untilPlanned)
				if n := strings.Count(f.log.String(), "the saved plan of trees cannot be used"); n != 1 {
					t.Errorf("the log has %d warnings about the plan, want 1:\n%s", n, f.log)
				}
				f.restartWith(hubFleet(withTrees))
				f.expectParents("with the new plan", "east", throughHub)
			})
		})
	}
}

func TestPlanGoesWithItsKey(t *testing.T) {
	simulateTrees(t, hubFleet(""), func(t *testing.T, f *treeFleet) {
		f.goLive()
		f.pass(untilPlanned)
		before := f.lists()
		f.restartWith(hubFleet(withTrees))
		f.pass(untilPlanned)
		f.expectParents("with the key", "east", throughHub)

		f.restartWith(hubFleet(""))
		f.pass(2 * watchPeriod)
		if diff := cmp.Diff(before, f.lists()); diff != "" {
			t.Errorf("the lists of peers (-before the key +after it):\n%s", diff)
		}
		f.restartWith(hubFleet(withTrees))
		f.expectParents("when the key is back", "east", "asia< north<")
	})
}

// startHearing starts an instance that has heard agents for long enough to plan.
func (f *treeFleet) startHearing() *instance {
	i := start(f.t, f.cfg)
	for ago := untilPlanned; ago >= 0; ago -= watchPeriod {
		i.s.streamWatcher.agents.Heard(time.Now().Add(-ago), "east", false)
	}
	return i
}

func TestInstancesShareThePlan(t *testing.T) {
	testtool.Slow(t)
	server := testpostgres.Start(t)
	f := newTreeFleet(t, hubFleet(withTrees+`"down_after_s":600,`))
	f.cfg.Store = server.Database()
	first := f.startHearing()
	f.instance = first
	f.goLive()
	eventually(t, "the first instance plans", func() bool { f.report(first); return f.parents("east") == throughHub })

	second := f.startHearing()
	f.instance = second
	f.connect("viewer", "west")
	f.connect("viewer", "south")
	f.report(second)
	f.expectParents("at a new instance", "east", throughHub)
	first.call("POST", "/v1/fleet/hub/cordon", testOperator, "").want(204)
	const direct = "asia<east north<east"
	eventually(t, "the second instance follows a new plan", func() bool {
		f.report(first)
		f.report(second)
		return f.parents("east") == direct && cmp.Equal(first.lists(), second.lists()) && cmp.Equal(first.planStatus(), second.planStatus())
	})

	lists := second.lists()
	first.stop()
	f.reportRate(f.connect("publisher", "east"), "east", 8)
	eventually(t, "the second instance works out the bill", func() bool {
		f.report(second)
		return second.s.watch.Held() && second.planStatus().PerHour.Planned > 100
	})
	if diff := cmp.Diff(lists, second.lists()); diff != "" || second.s.planning.Issued() > 0 {
		t.Errorf("taking over the watch has issued %d plans (-before +after):\n%s", second.s.planning.Issued(), diff)
	}

	tag := second.listOf("asia").header.Get("ETag")
	second.stop()
	server.Kill()
	f.instance = start(t, f.cfg)
	asia := relayURL("asia")
	f.call("GET", "/v1/cluster/connect?node="+asia, NodeToken(testMeter, asia), "", peers.VersionHeader, peers.Version, "If-None-Match", tag).want(304)
	f.expectParents("for relays without a list, while the store is down", "east", "asia< north<")
	server.Run()
	eventually(t, "the plan is read once the store is back", func() bool { return f.parents("east") == direct })
}

func TestAPlanThatCannotBeSavedIsReported(t *testing.T) {
	simulateTrees(t, hubFleet(withTrees), func(t *testing.T, f *treeFleet) {
		f.goLive()
		f.pass(untilPlanned)
		db, err := sql.Open("sqlite", f.cfg.Store)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = db.Close() }()
		warnsAfter := func(statement string) bool {
			if _, err := db.Exec(`PRAGMA busy_timeout = 10000; ` + statement); err != nil {
				t.Fatal(err)
			}
			f.pass(untilPlanned)
			return strings.Contains(strings.Join(f.planStatus().Warnings, "\n"), "the store refuses")
		}
		if !warnsAfter(`CREATE TRIGGER no_room BEFORE UPDATE ON notes WHEN NEW.name LIKE 'trees%' BEGIN SELECT RAISE(ABORT, 'no room'); END`) {
			t.Errorf("no warning while nothing can be saved: %q", f.planStatus().Warnings)
		}
		f.expectParents("while nothing can be saved", "east", throughHub)
		if warnsAfter(`DROP TRIGGER no_room`) {
			t.Error("the warning stays after the store has recovered")
		}
	})
}
