package testorder

import (
	"cmp"
	"encoding/binary"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// maxFetches is how many fetches a case may cost, however many numbers it leaves out.
const maxFetches = 100

// User is something that reads tracks.
type User struct {
	// Fetches: it fetches missing groups. Unordered: it keeps groups in whatever order they come.
	Fetches, Unordered bool
	// Read reads a track, and tells it what it gets. It returns nil if it takes the track for complete.
	Read func(t *testing.T, track *Track) error
}

// Track is a track that begins when somebody subscribes. Each frame is a CMAF fragment of one sample.
type Track struct {
	Broadcast *moq.Broadcast
	Name      string
	Init      *cmaf.Init

	began  time.Time
	got    []position
	last   time.Duration // when the last frame was got
	lost   [][2]uint64
	warned bool
}

type position struct {
	group uint64
	index int
}

// Got notes a frame, by its payload or that of its sample.
func (t *Track) Got(payload []byte) {
	name := payload[len(payload)-12:]
	t.got = append(t.got, position{binary.BigEndian.Uint64(name), int(binary.BigEndian.Uint32(name[8:]))})
	t.last = time.Since(t.began)
}

// Lost notes that the user has reported groups as missing or incomplete.
func (t *Track) Lost(first, last uint64) { t.lost = append(t.lost, [2]uint64{first, last}) }

// Warned notes that the user has reported a loss without saying where.
func (t *Track) Warned() { t.warned = true }

// Run takes a user through the table.
func Run(t *testing.T, u User) {
	for _, s := range table() {
		t.Run(s.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { s.run(t, u) })
		})
	}
}

func (s *script) run(t *testing.T, u User) {
	p := &publisher{t: t, script: s}
	defer p.work.Wait()
	track := &Track{Broadcast: moq.NewBroadcast(moq.NewCache(0), p), Name: "media", began: time.Now()}
	track.Init = &cmaf.Init{ID: 1, Timescale: 1000, Video: s.video}
	if err := u.Read(t, track); (err != nil) != s.broken {
		t.Errorf("the reader ends with %v, and the track is broken: %t", err, s.broken)
	}
	s.checkFrames(t, u, track)
	s.checkGaps(t, u, track)
	if n := p.fetches.Load(); n > maxFetches || n > 0 && !u.Fetches {
		t.Errorf("%d fetches", n)
	}
	if n := p.unused.Load(); n > 0 {
		t.Errorf("%d fetches of unused numbers", n)
	}
	if track.last >= quiet && !u.Unordered {
		t.Errorf("the last frame has waited for the end of the track")
	}
}

func (s *script) checkFrames(t *testing.T, u User, track *Track) {
	var want []position
	for _, g := range s.groups {
		for i := range g.expected(u) {
			want = append(want, position{g.number, i})
		}
	}
	got := track.got
	if u.Unordered {
		slices.SortStableFunc(got, func(a, b position) int { return cmp.Compare(a.group, b.group) })
	}
	if !slices.Equal(got, want) {
		same := 0
		for same < min(len(got), len(want)) && got[same] == want[same] {
			same++
		}
		t.Errorf("%d frames, want %d; after %d come %v, want %v", len(got), len(want), same,
			got[same:min(same+3, len(got))], want[same:min(same+3, len(want))])
	}
}

func (s *script) checkGaps(t *testing.T, u User, track *Track) {
	anyLost := false
	for _, g := range s.groups {
		lost := g.expected(u) < g.frames
		anyLost = anyLost || lost
		named := slices.ContainsFunc(track.lost, func(r [2]uint64) bool { return r[0] <= g.number && g.number <= r[1] })
		if lost && !named && !track.warned || !lost && named && !g.tooLate {
			t.Errorf("group %d is lost: %t, but the gaps are %v", g.number, lost, track.lost)
		}
	}
	if track.warned && !anyLost && !s.sparse {
		t.Error("a loss was reported, and there is none")
	}
}
