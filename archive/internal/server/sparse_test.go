package server

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
)

// expectNumbers demands that the replay has the groups of a publisher from one on, except some, and that only those are gaps.
func (r *rig) expectNumbers(p *publisher, from uint64, lost ...uint64) {
	r.t.Helper()
	p.end()
	time.Sleep(time.Minute)
	want := p.numbers.Numbers(p.next / framesInGroup)[from:]
	var wantGaps [][2]uint64
	for _, index := range lost {
		n := p.numbers.Number(index)
		want, wantGaps = slices.DeleteFunc(want, func(o uint64) bool { return o == n }), append(wantGaps, [2]uint64{n, n})
	}
	got := r.only()
	groups, gaps := r.readReplay(got.Path, "data", want[0])
	if !slices.Equal(groups, want) || len(gaps) != len(lost) || !slices.Equal(got.Tracks[1].Gaps, wantGaps) {
		r.t.Errorf("%v: the replay has %v with the gaps %v, and %v are listed; want %v", p.numbers, groups, gaps, got.Tracks[1].Gaps, want)
	}
}

func eachNumbering(t *testing.T, test func(t *testing.T, numbers testnumbers.Numbering)) {
	for seed := range 3 {
		synctest.Test(t, func(t *testing.T) { test(t, testnumbers.Of(seed)) })
	}
}

// After a restart, the archive is told only of the unused numbers from then on, as by a relay. A group that is lost is still a gap.
func TestRestartListsNoUnusedNumbersAsGaps(t *testing.T) {
	eachNumbering(t, func(t *testing.T, numbers testnumbers.Numbering) {
		r := newRig(t)
		p := r.publish("cam", "a", "r1")
		p.numbers = numbers
		p.send(40 * time.Second)
		r.kill()
		p.vanish()
		r.start()
		p = r.publish("cam", "a", "r1")
		p.numbers, p.next = numbers, 39*framesInGroup
		p.send(3 * time.Second)
		numbers.Declare(p.data, 42)
		p.next += framesInGroup
		p.send(3 * time.Second)
		r.expectNumbers(p, 0, 42)
	})
}

// Up to 0.5.0 the archive was told of no unused numbers, and noted the first holes of a track as gaps.
func TestHolesThatWereNotDeclaredAreNoGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "r1")
		p.numbers, p.undeclared = testnumbers.ByTime(), true
		p.send(40 * time.Second)
		r.expectNumbers(p, 0)
	})
}

// Recording is switched on while the archive is down, so it begins with groups that are some seconds old.
func TestRecordingReachesBackOverUnusedNumbers(t *testing.T) {
	eachNumbering(t, func(t *testing.T, numbers testnumbers.Numbering) {
		r := newRig(t, func(c *conf.Config) { c.Record.Broadcasts = []string{"other"} })
		p := r.publish("cam", "a", "r1")
		p.numbers = numbers
		p.send(5500 * time.Millisecond)
		r.cfg.Record.Broadcasts = []string{"cam"}
		p.announcement.Withdraw()
		check(t, r.Reload(r.cfg))
		r.kill()
		p.send(6 * time.Second)
		p.announcement = r.origin.Publish("cam", p.broadcast)
		r.start()
		p.send(4500 * time.Millisecond)
		r.expectNumbers(p, 6)
		if groups, _ := r.readReplay(r.only().Path, "data", 0); groups[0] != numbers.Number(6) {
			t.Errorf("%v: the recording begins with group %d", numbers, groups[0])
		}
	})
}
