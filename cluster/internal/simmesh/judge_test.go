package simmesh

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// triangle passes all checks.
const triangle = "set fps=5 audio=1 tail=1 rest=1; link a-o; link e-a; link e-o cost=5; 0 pub o; 1 view e; 9 dump;"

func judgeTriangle(t *testing.T, more string, opts Options) Verdict {
	t.Helper()
	s, err := simscript.Parse(triangle + more)
	if err != nil {
		t.Fatal(err)
	}
	return Judge(t, s, opts)
}

func TestHealthyMeshPasses(t *testing.T) {
	testtool.Slow(t)
	for _, more := range []string{"", "set api=1 gossip=1 proto=moq-transport-22", "3 isolate e for=5; set rest=90"} {
		if v := judgeTriangle(t, more, Options{}); len(v.Failures) > 0 || v.Frames < 50 {
			t.Errorf("with %q: %d frames, and\n%v", more, v.Frames, v.Failures)
		}
	}
}

// Each check fails when the mesh is broken in a way that the script does not explain.
func TestChecksCanFail(t *testing.T) {
	testtool.Slow(t)
	partition := func(j *judge) { j.m.Partition("e") }
	cheaperLink := func(j *judge) { j.m.Link("e-o").cost = "0" } // the relays are not told
	stranger := func(j *judge) {
		b, _, err := j.m.Relay("x").origin.Find(j.paths[0], moq.Reader{})
		j.m.check(err)
		s, err := b.Subscribe(moq.TrackKey{Name: simscript.Video}, moq.SubscribeOptions{}, nil)
		j.m.check(err)
		j.m.t.Cleanup(s.Close)
	}
	fetchUnused := func(j *judge) {
		w := firstWriter(j, simscript.Video)
		w.sent = append(w.sent, make([]time.Duration, 2*w.groupSize)...) // the judge takes numbers for declared that are not
		b, _, err := j.m.Relay("o").origin.Find(j.paths[0], moq.Reader{})
		j.m.check(err)
		track, err := b.Hold(moq.TrackKey{Name: simscript.Video})
		j.m.check(err)
		j.m.t.Cleanup(track.Drop)
		f, err := track.Fetch(j.m.t.Context(), w.numbers.Number(uint64((len(w.sent)-1)/w.groupSize))-1, 0, 0)
		j.m.check(err)
		j.m.t.Cleanup(f.Close)
	}
	const hub = "set trees=1; link x-o; link x-a; relay a cents=0; 1 view x;" // x and e pull through a
	const standby = "0.5 pub e cost=10000000;"
	for _, tt := range []struct {
		check  Check
		steps  string
		tamper func(*judge) // at 6 s
	}{
		{Corrupt, "", func(j *judge) { firstWriter(j, simscript.Video).size++ }},
		{Duplicate, "", func(j *judge) { inject(j, 0, 20) }},
		{Order, "", func(j *judge) { inject(j, 0, 1000) }},
		{Spliced, standby, func(j *judge) { inject(j, 1, 20) }},
		{Exit, "", func(j *judge) { firstWriter(j, simscript.Catalog).track.Finish() }},
		{Reset, "set tail=5", func(j *judge) { firstWriter(j, simscript.Catalog).track.Abort(moq.ErrCancelled) }},
		{Lost, "set tail=5", func(j *judge) { skipFrame(j, simscript.Audio) }},
		{UnusedFetch, "set numbers=1", fetchUnused},
		{Stall, "", partition},
		{Stall, "", func(j *judge) { skipFrame(j, simscript.Empty) }},
		{Unfed, "", partition},
		{Gap, "set gap=1 quick=1; 3 isolate e for=2", nil},
		{SlowDrain, "set drain=3; 3 term e", nil},
		{Alarms, "set alarms=0 quick=1; 3 cut e-a", nil},
		{Expect, "3 expect e via=o", nil},
		{Expect, "3 expect e pub=1", nil},
		{Expect, "3 idle e-a", nil},
		{Late, "set n=4 size=1000 quick=1; 3 narrow e-o rate=100000 for=30", func(j *judge) { j.m.Link("a-o").Delay(2 * time.Second) }},
		{Unfair, "set n=2 size=2000 quick=1; link x-o; 1 view x; 3 narrow x-o rate=170000 for=50", func(j *judge) {
			j.every(j.now(), 100*time.Millisecond, func() bool {
				clear(j.viewers[1].readers[0].delays)
				return true
			})
		}},
		{Churn, "set n=4 size=1000 quick=1; 7 narrow e-a rate=100000 for=40", func(j *judge) {
			j.schedule(7*time.Second, func() { j.m.Heal("e-a") })
			var cost uint64
			j.every(j.now(), 4*time.Second, func() bool { cost = 100 - cost; j.m.Link("e-a").Price(cost); return true })
		}},
		{LeakedHeap, "set n=10 tracks=video", func(j *judge) {
			for _, path := range j.paths {
				j.m.Relay("a").origin.Watch(path, moq.Reader{})
			}
		}},
		{Restless, "link x-a; link x-o cost=5", func(j *judge) {
			var cost uint64
			j.every(j.now(), 3*time.Second, func() bool { cost = 100 - cost; j.m.Link("x-a").Price(cost); return true })
		}},
		{LinkDown, "set tail=15", func(j *judge) { j.m.Cut("e-o") }},
		{WrongPrice, "", cheaperLink},
		{Detour, "", cheaperLink},
		{Expensive, "", cheaperLink},
		{Stuck, "", func(j *judge) { skipFrame(j, simscript.Catalog) }},
		{Standby, standby, func(j *judge) { j.publishers[1].cost = -1 }},
		{Split, "link x-o; 0 pub x cost=10000000; 1 view x; 2 cut x-o", func(j *judge) {
			j.publishers[1].cost, j.links[3].faults = 0, nil
			j.settings["rest"], j.lastMove = "0", 0 // judged before the session times out
		}},
		{Spare, "", func(j *judge) {
			p, e := j.publishers[0], j.m.Relay("e")
			p.relays = []*Relay{e, p.relays[0]}
			j.every(j.now(), sampleEvery, func() bool {
				j.schedule(j.now(), func() { p.healthySince[e] = 0 }) // after the sample
				return true
			})
		}},
		{OffTree, hub + "5 killapi", func(j *judge) { j.m.Relay("x").origin.SetPlan(nil) }},
		{OverBudget, hub, func(j *judge) { j.settings["budget"] = "0"; j.api.stuck = true }},
		{Expensive, hub, func(j *judge) { j.api.cents[j.m.Relay("a")] = 50; j.api.stuck = true }},
		{Expect, hub + "set quick=1; 8.5 tariff a cents=50; 8.6 audit", nil},
		{Copies, "link x-o", stranger},
		{LeakedSubscription, "link x-o", stranger},
		{LeakedRoute, "", func(j *judge) { j.publishers[0].leave = func() {} }},
		{LeakedTrack, "link x-o", func(j *judge) { stranger(j); j.publishers[0].leave = func() {} }},
		{LeakedGoroutine, "set quick=1", func(*judge) { go blockForever() }},
	} {
		t.Run(string(tt.check), func(t *testing.T) {
			if tt.check == LeakedHeap && testtool.Race {
				testtool.NotApplicable(t, "the heap is not walked under the race detector")
			}
			opts := Options{Until: tt.check}
			if tt.tamper != nil {
				opts.tamper = func(j *judge) { j.schedule(6*time.Second, func() { tt.tamper(j) }) }
			}
			if v := judgeTriangle(t, tt.steps, opts); v.Failures[tt.check] == "" {
				t.Errorf("the check passes; the failures are\n%v", v.Failures)
			}
		})
	}
}

func blockForever() { select {} }

func firstWriter(j *judge, track string) *writer {
	return j.publishers[0].writers[trackID{j.paths[0], track}]
}

// skipFrame makes the judge believe that a frame was published.
func skipFrame(j *judge, track string) {
	w := firstWriter(j, track)
	w.sent = append(w.sent, j.now())
}

// inject delivers a video frame to the first viewer.
func inject(j *judge, publisher, frame int) {
	v := j.viewers[0]
	r := v.readers[0]
	f := &client.Frame{Group: uint64(frame / r.groupSize), Index: frame % r.groupSize}
	f.Payload = r.payload(publisher, frame)
	j.inbox.put(delivery{viewer: v, reader: r, at: j.now(), frame: f})
}

// Two relays that are told of a free route through each other form a loop. It counts once it has lasted.
func TestLoopIsFound(t *testing.T) {
	mislead := func(j *judge, at, via string) {
		id := j.m.Relay(via).id
		n := j.m.Relay(at).origin.Join(time.Now(), route.Link{ID: id, Own: route.PriceOf(0), Trusted: true, Stamp: 1})
		n.Announce(time.Now(), j.paths[0], silentSource{}, route.Route{Hops: []uint64{1, id}})
	}
	opts := Options{tamper: func(j *judge) { mislead(j, "x", "y"); mislead(j, "y", "x") }}
	v := judgeTriangle(t, "set quick=1; link x-y", opts)
	if got, want := v.Failures[Loop], "at 1.00 s: cam0 x<y since 0.00 s"; got != want {
		t.Errorf("loop: %q, want %q", got, want)
	}
}

// After a restart a relay may choose its neighbour's route through its own former process.
func TestDeadEndIsNoLoop(t *testing.T) {
	v := judgeTriangle(t, "set quick=1; link x-y; 0 pub x; 3 kill x for=1", Options{})
	if what := v.Failures[Loop]; what != "" {
		t.Errorf("loop %s", what)
	}
}

func TestCycles(t *testing.T) {
	next := map[string]string{"a": "c", "b": "d", "c": "b", "d": "c", "e": "f", "x": "y", "y": "x"}
	if got, want := cycles(next), []string{"b<d<c", "x<y"}; !slices.Equal(got, want) {
		t.Errorf("cycles(%v) = %v, want %v", next, got, want)
	}
}

func TestExpensiveIsNotBroken(t *testing.T) {
	v := Verdict{Failures: Failures{Expensive: "x"}}
	if v.Broken() {
		t.Error("an expensive mesh counts as broken")
	}
	for _, v.Failures = range []Failures{{Loop: "x"}, {Loop: "x", Expensive: "x"}} {
		if !v.Broken() {
			t.Errorf("%v does not count as broken", v.Failures)
		}
	}
}
