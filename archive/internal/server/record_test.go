package server

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/test/testdisk"
	"github.com/moqmesh/moqmesh/moq"
)

// eachKind runs a test with a publisher that names its run, and with one that does not.
func eachKind(t *testing.T, test func(t *testing.T, run string)) {
	for name, run := range map[string]string{"ours": "run1", "another": ""} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, run) }) })
	}
}

func TestKilledArchiveLosesNothing(t *testing.T) {
	eachKind(t, func(t *testing.T, run string) {
		r := newRig(t)
		p := r.publish("cam", "a", run)
		for _, down := range []time.Duration{10 * time.Second, 0, 20250 * time.Millisecond} {
			p.send(12250 * time.Millisecond)
			r.kill()
			p.send(down)
			r.start()
		}
		p.send(3 * time.Second)
		p.end()
		got := r.only()
		if r.expectWhole(got.Path, p); got.Live || r.log.Count("WARN") > 0 {
			t.Errorf("live: %v", got.Live)
		}
	})
}

func TestLongOutageLeavesAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		p.send(5500 * time.Millisecond)
		r.kill()
		p.send(60500 * time.Millisecond)
		r.start()
		p.send(40 * time.Second)
		got := r.only()
		missing := r.missing(got.Path, p, 0, 106)
		if len(missing) != 30 || missing[0] != 5 || missing[29] != 34 || len(r.fetch(got.Path, "data", 5)) != 2 {
			t.Errorf("missing: %v", missing)
		}
		if gaps := got.Tracks[1].Gaps; !slices.Equal(gaps, [][2]uint64{{5, 34}}) || r.store.Counters.Lost.Load() != 30 {
			t.Errorf("noted %v, counted %d", gaps, r.store.Counters.Lost.Load())
		}
	})
}

func TestRestartedPublisherIsAnotherRun(t *testing.T) {
	eachKind(t, func(t *testing.T, run string) {
		r := newRig(t)
		next := func(n string) string {
			if run == "" {
				return ""
			}
			return "run" + n
		}
		first := r.publish("cam", "a", run)
		first.send(5 * time.Second)
		first.vanish()
		second := r.publish("cam", "b", next("2"))
		second.send(5 * time.Second)
		r.kill() // and the third has the same group numbers by the time that the archive is back
		second.vanish()
		third := r.publish("cam", "c", next("3"))
		third.send(8 * time.Second)
		r.start()
		third.send(5 * time.Second)

		all := r.recordings()
		if len(all) != 3 || all[0].Live || all[1].Live || !all[2].Live {
			t.Fatalf("recordings: %+v", all)
		}
		for i, p := range []*publisher{first, second, third} {
			if got := r.call("POST", "/open/cam?run="+all[i].Run); got.Code != 200 {
				t.Fatalf("open: %d %s", got.Code, got.Body)
			}
			r.expectWhole(all[i].Path, p)
		}
	})
}

func TestRunWaitsForItsPublisher(t *testing.T) {
	eachKind(t, func(t *testing.T, run string) {
		r := newRig(t)
		p := r.publish("cam", "a", run)
		p.send(5 * time.Second)
		p.announcement.Withdraw()
		p.send(20 * time.Second)
		p.announcement = r.origin.Publish("cam", p.broadcast)
		p.send(5 * time.Second)
		r.expectWhole(r.only().Path, p)

		r.link.down.Store(true)
		p.vanish()
		if time.Sleep(time.Hour); !r.only().Live {
			t.Error("the run has ended while no relay could tell")
		}
		r.link.down.Store(false)
		if time.Sleep(recorder.Patience + 2*time.Second); r.only().Live {
			t.Error("the run never ends")
		}
	})
}

func TestLateAndShuffledGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		random := rand.New(rand.NewPCG(1, 2))
		for batch := range 10 {
			for _, i := range random.Perm(8) {
				check(t, p.data.WriteGroup(uint64(8*batch+i), p.frames(8*batch+i)...))
				time.Sleep(time.Second)
			}
		}
		p.next = 80 * framesInGroup
		p.end()
		got := r.only()
		if r.expectWhole(got.Path, p); r.log.Count("WARN") > 0 || len(got.Tracks[1].Gaps) > 0 || r.store.Counters.Lost.Load() > 0 {
			t.Errorf("gaps %v, and %d groups count as lost", got.Tracks[1].Gaps, r.store.Counters.Lost.Load())
		}
	})
}

func TestGroupsThatNeverEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		const groups = 300
		for number := range uint64(groups) {
			g, err := p.data.Group(number)
			check(t, err)
			check(t, g.WriteFrame(moq.Frame{Payload: []byte("state")}))
			time.Sleep(3 * time.Second)
		}
		p.data.WriteDatagram(moq.Datagram{Sequence: groups, Payload: []byte("datagram")})
		time.Sleep(3 * time.Second)
		if got := r.only().Tracks[1]; got.Groups != groups+1 {
			t.Errorf("stored: %+v", got)
		}
	})
}

func TestStalledDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		live, _ := r.watch(p.broadcast, "data")
		p.send(5 * time.Second)
		resume := r.stall()
		p.send(time.Minute)
		if len(live()) != p.next || r.call("GET", "/recordings").Code != 200 {
			t.Errorf("a live viewer has %d of %d frames", len(live()), p.next)
		}
		resume()
		p.send(40 * time.Second)
		// No more than the publisher's own 30 s have waited anywhere.
		missing := r.missing(r.only().Path, p, 0, 105)
		if lost := r.store.Counters.Lost.Load(); len(missing) < 25 || len(missing) > 31 || lost != uint64(len(missing)) {
			t.Errorf("%d groups count as lost; missing: %v", lost, missing)
		}
	})
}

func TestFullDisk(t *testing.T) {
	const disk = 4 << 20
	if !testdisk.Small(t, disk) {
		return
	}
	for name, minFree := range map[string]config.Amount{"with room to spare": {Percent: 20}, "with too little": {Bytes: 8 << 10}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, func(c *conf.Config) { c.Retention.MinFree, c.Retention.RingBuffer = minFree, true })
				p := r.publish("cam", "a", "run1")
				p.padding = 5000 // the disk holds 200 s
				p.send(10 * time.Minute)
				time.Sleep(5 * time.Second)
				got := r.only()
				oldest := int(got.From)
				if missing := r.missing(got.Path, p, oldest+1, 600); oldest < 390 || oldest > 570 || len(missing) > 0 {
					t.Errorf("kept from %d s on, without %v", oldest, missing)
				}
				if failed := r.store.Counters.WriteErrors.Load(); (failed > 0) != (minFree.Percent == 0) {
					t.Errorf("%d writes have failed", failed)
				}
			})
		})
	}
}

func TestAnotherProgramFillsTheDisk(t *testing.T) {
	const disk = 4 << 20
	if !testdisk.Small(t, disk) {
		return
	}
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Retention.MinFree.Percent = 5 })
		p := r.publish("cam", "a", "run1")
		p.send(time.Minute)
		free, _, err := r.store.Space()
		check(t, err)
		filler := filepath.Join(t.TempDir(), "filler")
		check(t, os.WriteFile(filler, make([]byte, free-disk/50), 0o600))
		if p.send(40 * time.Second); !r.store.Stopped() {
			t.Error("recording has not stopped")
		}
		check(t, os.Remove(filler))
		p.send(time.Minute)
		// The publisher still has the last 30 s of the stop.
		missing := r.missing(r.only().Path, p, 0, 160)
		if len(missing) > 12 || len(missing) > 0 && missing[0] < 60 || r.store.Counters.Lost.Load() != uint64(len(missing)) {
			t.Errorf("%d groups count as lost; missing: %v", r.store.Counters.Lost.Load(), missing)
		}
	})
}

func TestPatternsChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Record.Broadcasts, c.Record.MaxBroadcasts = []string{"live/*"}, 1 })
		one, other := r.publish("live/1", "a", "run1"), r.publish("other", "b", "run2")
		hidden := r.publish("live/.hidden", "c", "run3")
		for _, p := range []*publisher{one, other, hidden} {
			p.send(time.Second)
		}
		if got := r.only(); got.Broadcast != "live/1" {
			t.Errorf("recorded: %+v", got)
		}
		r.cfg.Record.Broadcasts = []string{"other"}
		check(t, r.Reload(r.cfg))
		if other.send(5 * time.Second); r.recorder.Refused() != 1 || r.log.Count("too many broadcasts") != 1 {
			t.Errorf("%d broadcasts count as refused", r.recorder.Refused())
		}
		other.send(time.Minute)
		if all := r.recordings(); len(all) != 2 || all[0].Live || !all[1].Live || r.recorder.Refused() != 0 {
			t.Errorf("recorded: %+v", all)
		}
	})
}

// The oldest groups come last, so an archive that is killed soon after it has begun lacks them.
func TestKilledBeforeTheOldestGroupsCame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		for _, group := range []int{4, 5, 2, -1, 1, 3, 0} {
			if group < 0 {
				r.kill()
			} else {
				check(t, p.data.WriteGroup(uint64(group), p.frames(group)...))
			}
			time.Sleep(100 * time.Millisecond)
		}
		r.start()
		p.next = 6 * framesInGroup
		p.send(5 * time.Second)
		r.expectWhole(r.only().Path, p)
	})
}

// slowRefuser passes a track on, and takes a second to refuse each fetch.
type slowRefuser struct{ opened chan *moq.TrackWriter }

func (s slowRefuser) Open(w *moq.TrackWriter) {
	if w.Key().Name == "data" {
		s.opened <- w
	} else {
		w.Abort(moq.ErrNotFound)
	}
}

func (slowRefuser) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	time.AfterFunc(time.Second, func() { g.Abort(moq.ErrNotFound) })
	return func() {}
}

func TestGroupArrivesWhileItIsFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, source, p := newRig(t), slowRefuser{make(chan *moq.TrackWriter, 1)}, publisher{name: "a"}
		r.origin.Publish("cam", moq.NewBroadcast(moq.NewCache(0), source))
		w := <-source.opened
		check(t, w.SetInfo(moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000}))
		check(t, errors.Join(w.WriteGroup(0, p.frames(0)...), w.WriteGroup(2, p.frames(2)...)))
		time.Sleep(2500 * time.Millisecond)
		check(t, w.WriteGroup(1, p.frames(1)...))
		time.Sleep(time.Minute)
		r.expectGroups("cam", "", 0, 2)
	})
}
