package server

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/inventory"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// listener stands in for the control API, and keeps the last report of each run.
type listener struct {
	rig   *rig
	epoch *inventory.Epoch
	zero  time.Time
	old   bool // it ignores timelines
	parts map[string][]apitypes.TimelinePart
}

func (r *rig) listen() *listener {
	return &listener{rig: r, epoch: inventory.Begin(nil), zero: time.Now(), parts: make(map[string][]apitypes.TimelinePart)}
}

// hear takes reports until none is due. Without a scan, the epoch has to notice changes by itself.
func (l *listener) hear(scan bool) {
	if synctest.Wait(); scan {
		l.epoch.Scan(l.rig.store.All())
	}
	for first := true; first || l.epoch.Behind(); first = false {
		report := l.epoch.Report()
		for _, run := range report.Runs {
			if !l.old {
				l.parts[run.Run] = run.Timelines
			}
		}
		l.epoch.Acknowledged(report, apitypes.ArchiveOrders{Seq: report.Seq + 1, Timelines: !l.old})
	}
}

// expect demands the parts, each as "RUN in TIMELINE: SECONDS from POSITION at FIRST-LAST". Timelines are numbered from 0.
func (l *listener) expect(want ...string) {
	l.rig.t.Helper()
	var got, names []string
	for _, run := range slices.Sorted(maps.Keys(l.parts)) {
		for _, p := range l.parts[run] {
			if !slices.Contains(names, p.Name) {
				names = append(names, p.Name)
			}
			line := fmt.Sprintf("%s in %d: %.0f from %.0f at %.0f-%.0f", run, slices.Index(names, p.Name),
				float64(p.DurationMs)/1000, float64(p.PositionMs)/1000, p.First.Sub(l.zero).Seconds(), p.Last.Sub(l.zero).Seconds())
			if p.Open {
				line += ", open"
			}
			got = append(got, line)
		}
	}
	if !slices.Equal(got, want) {
		l.rig.t.Errorf("the API knows %q, want %q", got, want)
	}
}

func TestReportsFollowATakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		api := r.listen()
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { primary.send(40 * time.Second) })
		sending.Go(func() { standby.send(35 * time.Second) })
		time.Sleep(10_100 * time.Millisecond)
		takeover := r.origin.Publish("cam", standby.broadcast)
		time.Sleep(20 * time.Second)
		takeover.Withdraw()
		sending.Wait()
		primary.end()
		api.hear(true)
		api.expect("a in 0: 20 from 0 at 0-40, open", "b in 0: 20 from 10 at 10-30, open")

		time.Sleep(timeline.MaxBreak - time.Second)
		api.hear(false)
		api.expect("a in 0: 20 from 0 at 0-40, open", "b in 0: 20 from 10 at 10-30")
		time.Sleep(3 * time.Second)
		api.hear(false)
		ended := []string{"a in 0: 20 from 0 at 0-40", "b in 0: 20 from 10 at 10-30"}
		api.expect(ended...)

		r.kill()
		r.start()
		zero := api.zero
		api = r.listen()
		api.zero, api.old = zero, true
		api.hear(true)
		api.old = false
		api.hear(false)
		api.expect(ended...)
	})
}

// The API must not take a timeline for ended because it has yet to hear of the run that continues it.
func TestRestartIsReportedBeforeTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		api := r.listen()
		first := r.publish("cam", "a", "a")
		first.send(5 * time.Second)
		first.end()
		api.hear(true)
		time.Sleep(54500 * time.Millisecond)
		r.publish("cam", "b", "b").send(10 * time.Second)
		api.hear(false)
		api.expect("a in 0: 5 from 0 at 0-5", "b in 0: 10 from 5 at 60-70, open")
	})
}

// An ingest ends the tracks only after it has waited for its encoder to come back.
func TestLengthLeavesOutTheWaitForAnEncoder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "a")
		p.send(5500 * time.Millisecond)
		time.Sleep(20 * time.Second)
		check(t, p.group.Close())
		p.end()
		for range 2 {
			listed, reported := r.only(), inventory.Begin(r.store.All()).Report().Runs[0]
			if want := 5250 * time.Millisecond; listed.Last.Sub(listed.First) != want || reported.Last.Sub(reported.First) != want {
				t.Errorf("the archive lists %v and reports %v, want %v", listed.Last.Sub(listed.First), reported.Last.Sub(reported.First), want)
			}
			r.kill()
			r.start()
		}
	})
}

// The API decides by a run's last frame whether any of it was recorded in private, so messages after the end of the media count.
func TestRunLastsUntilItsLastMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, onlyListedTracks)
		api := r.listen()
		p := r.publish("cam", "a", "r1")
		chat, say := p.dataTrack("chat")
		p.listData(1, true, `{"chat":{}}`)
		p.send(5 * time.Second)
		time.Sleep(15 * time.Second)
		say("after the show")
		said := time.Now()
		time.Sleep(5 * time.Second)
		p.listData(2, false, `{"chat":{}}`)
		chat.Finish()
		p.end()
		time.Sleep(2 * timeline.MaxBreak)
		for range 2 {
			listed, reported := r.only(), inventory.Begin(r.store.All()).Report().Runs[0]
			if !listed.Last.Equal(said) || !reported.Last.Equal(said) {
				t.Errorf("the archive lists %v and reports %v, want %v", listed.Last, reported.Last, said)
			}
			api.hear(true)
			api.expect("r1 in 0: 5 from 0 at 0-5")
			r.kill()
			r.start()
		}
	})
}
