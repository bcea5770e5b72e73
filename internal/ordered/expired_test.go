package ordered

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// keeper is a publisher that has every group. It resets the first fetches as too old.
type keeper struct {
	t       *testing.T
	track   chan *moq.TrackWriter
	resets  int64
	fetches atomic.Int64
}

func (p *keeper) Open(w *moq.TrackWriter) { p.track <- w }

func (p *keeper) Fetch(_ moq.TrackKey, w *moq.GroupWriter, _ uint64, _ uint8) (cancel func()) {
	if p.fetches.Add(1) <= p.resets {
		w.Abort(moq.ErrExpired)
	} else if w.WriteFrame(moq.Frame{Timestamp: w.Sequence()}) != nil || w.Close() != nil {
		p.t.Error("the fetched group was not accepted")
	}
	return func() {}
}

// newKeptRig returns a reader with a maximum age of 3 s that has read group 10, and fetches from p.
func newKeptRig(t *testing.T, p *keeper) *rig {
	p.t, p.track = t, make(chan *moq.TrackWriter, 1)
	policy := Policy{Deadline: 3 * time.Second, Grace: time.Second, Fetches: 16, FetchAfter: time.Second}
	wanted := moq.SubscribeOptions{MaxAge: 3 * time.Second}
	b := moq.NewBroadcast(moq.NewCache(0), p)
	reader, err := Subscribe(b, moq.TrackKey{Name: "chat"}, wanted, Options{Policy: policy, FetchExpired: true})
	check(t, err)
	t.Cleanup(reader.Close)
	r := &rig{<-p.track, t, reader}
	check(t, r.SetInfo(moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1}))
	r.write(1, 10)
	r.expect(2*time.Second, "10")
	return r
}

// A relay that loads the past for others sends an old group, while a young one is still on its way.
func TestOldGroupIsNotTakenForTheMissingOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeptRig(t, new(keeper))
		r.write(1, 12, 1, 2)
		r.expect(time.Millisecond, "")
		r.write(1, 11)
		r.expect(time.Millisecond, "11 12")
	})
}

// open begins groups, of which nothing arrives.
func (r *rig) open(groups ...uint64) (writers []*moq.GroupWriter) {
	for _, n := range groups {
		g, err := r.Group(n)
		check(r.t, err)
		writers = append(writers, g)
	}
	r.expect(time.Millisecond, "")
	return writers
}

func TestGroupThatIsResetAsTooOld(t *testing.T) {
	for name, c := range map[string]struct {
		run     func(r *rig)
		fetches int64
	}{
		"only for others": {fetches: 2, run: func(r *rig) {
			groups := r.open(11, 12)
			r.write(1, 13)
			for _, g := range groups {
				g.Abort(moq.ErrExpired)
			}
			r.expect(time.Second+time.Millisecond, "11 12 13")
		}},
		"for this reader": {run: func(r *rig) {
			g := r.open(11)[0]
			r.write(1, 12, 13, 14, 15)
			g.Abort(moq.ErrExpired)
			r.expect(time.Millisecond, "expired:11.0-11 12 13 14 15")
		}},
		"before the newest group has come": {run: func(r *rig) {
			g := r.open(11)[0]
			r.write(1, 12, 13, 14)
			g.Abort(moq.ErrExpired)
			r.expect(time.Second/2, "")
			r.write(1, 15)
			r.expect(time.Millisecond, "expired:11.0-11 12 13 14 15")
		}},
		"after its first frame": {run: func(r *rig) {
			g := r.open(11)[0]
			check(r.t, g.WriteFrame(moq.Frame{Timestamp: 11}))
			r.write(1, 12)
			r.expect(time.Millisecond, "11")
			g.Abort(moq.ErrExpired)
			r.expect(time.Millisecond, "expired:11.1-11 12")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := new(keeper)
				c.run(newKeptRig(t, p))
				if n := p.fetches.Load(); n != c.fetches {
					t.Errorf("%d fetches, want %d", n, c.fetches)
				}
			})
		})
	}
}

// A relay answers a fetch from the copy that is arriving, which can expire for its other readers.
func TestFetchThatIsResetAsTooOld(t *testing.T) {
	for resets, want := range map[int64]string{1: "11 12", 100: "missing:11.0-11 12"} {
		synctest.Test(t, func(t *testing.T) {
			p := &keeper{resets: resets}
			r := newKeptRig(t, p)
			r.write(1, 12)
			r.expect(time.Minute, want)
			if n := p.fetches.Load(); n != 2 {
				t.Errorf("%d fetches, want 2", n)
			}
		})
	}
}

// The first holes of a subscription make the reader doubt that all numbers are groups, until one of them is fetched.
func TestHolesAtTheStartAreAllFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeptRig(t, new(keeper))
		for n := uint64(12); n <= 20; n += 2 {
			check(t, r.WriteGroup(n, moq.Frame{Timestamp: 11}))
		}
		r.expect(time.Minute, "11 12 13 14 15 16 17 18 19 20")
	})
}
