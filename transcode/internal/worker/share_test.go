package worker

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
)

// play takes a broadcast, and waits for video of its only rendition.
func (s studio) play(name string) *viewer {
	s.t.Helper()
	b, _ := s.take(name)
	format, _ := s.only(b)
	v := s.watch(b, format)
	v.awaitGroups(s.t, 1)
	return v
}

// listed waits until a catalog has exactly the named steps, and returns its tracks by step.
func (s studio) listed(b *moq.Broadcast, steps ...string) (tracks map[string]container.Track) {
	s.t.Helper()
	err := feed.Source{Broadcast: b}.Listings(s.ctx, func(l feed.Listing) error {
		tracks = make(map[string]container.Track)
		for _, t := range l.Tracks {
			step, _, _ := strings.Cut(t.Name, ".")
			tracks[step] = t
		}
		if len(tracks) == len(steps) && !slices.ContainsFunc(steps, func(step string) bool { return tracks[step].Name == "" }) {
			return feed.Done
		}
		return nil
	})
	if !errors.Is(err, feed.Done) {
		s.t.Fatalf("%v; the last catalog had %d tracks, want %v", err, len(tracks), steps)
	}
	return tracks
}

func (s studio) expectShortages(want ...apitypes.Shortage) {
	s.t.Helper()
	if got := s.cfg.Shortages.Recent(time.Now()); !slices.Equal(got, want) {
		s.t.Errorf("shortages %v, want %v", got, want)
	}
}

func (v *viewer) expectEviction(t *testing.T) {
	t.Helper()
	<-v.done
	if !errors.Is(v.err, moq.ErrEvicted) {
		t.Errorf("the subscription ended with %v, want %v", v.err, moq.ErrEvicted)
	}
}

func (s studio) price(name string) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o := s.offers[name]; o != nil {
		return o.price
	}
	return 0
}

func TestAccountsShareTheSlots(t *testing.T) {
	t.Parallel()
	s := newStudio(t, func(c *Config) { c.Slots = 2 })
	oldest := s.publish("a/1", plain)
	for _, name := range []string{"a/2", "a/3", "b/1", "b/2"} {
		s.publish(name, plain)
	}
	kept, lost := s.play("a/1"), s.play("a/2")
	await(t, "an offer for the other account only", func() bool { return s.price("b/1") == 1+busySurcharge && !s.offered("a/3") })
	if n := s.Evicted.Load(); n != 0 {
		t.Fatalf("%d evictions for a broadcast that nobody watches", n)
	}

	s.play("b/1")
	lost.expectEviction(t)
	s.expectShortages(apitypes.Shortage{Resource: "broadcasts", Scope: "a"})
	await(t, "equal shares, and no further offers", func() bool {
		return s.Offers.Load() == 2 && s.Encoders.Load() == 2 && s.price("b/1") == 1
	})
	oldest.step()
	kept.awaitGroups(t, 2)
	if jobs, evicted := s.Encoded.Load(), s.Evicted.Load(); jobs != 2 || evicted != 1 {
		t.Errorf("%d broadcasts and %d evictions, want 2 and 1", jobs, evicted)
	}
	oldest.end()
	await(t, "the normal price", func() bool { return s.price("a/2") == 1 && s.price("b/2") == 1 })
}

// A request that was sent while the worker had room must not evict anything, since another worker may be free.
func TestRequestAtTheOldPriceEvictsNothing(t *testing.T) {
	t.Parallel()
	w := New(Config{Slots: 2, Pixels: 1e9, Memory: 1 << 30, Log: newStudio(t, nil).cfg.Log})
	defer w.evictionTimer.Stop()
	now := time.Now()
	for _, name := range []string{"a/1", "a/2"} {
		_, err := w.startEncoder(now, &offer{path: name}, &load{account: "a"})
		must(t, err)
	}
	if _, err := w.startEncoder(now.Add(evictionDelay-1), &offer{path: "b/1"}, &load{account: "b"}); err == nil {
		t.Error("the request got a slot")
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, ok := w.priceLocked(now.Add(evictionDelay), "b/1", nil); !ok {
		t.Error("no offer after the delay")
	}
}

// Each ffmpeg reserves a little over 16 MiB here, so the memory is enough for two, even if they take half as much again.
func TestAccountsShareTheMemory(t *testing.T) {
	t.Parallel()
	s := newStudio(t, func(c *Config) {
		c.Memory = 48 << 20
		c.Ladder = ladder.Ladder{{Lines: 72, Bitrate: 20_000}, {Lines: 54, Bitrate: 20_000}, {Lines: 36, Bitrate: 20_000}}
	})
	cameras := make(map[string]*camera)
	for _, name := range []string{"a/1", "a/2", "b/1"} {
		cameras[name] = s.publish(name, plain)
	}
	first, _ := s.take("a/1")
	spare := s.watch(first, s.listed(first, "72p", "54p")["54p"])
	spare.awaitGroups(t, 1)
	if n := s.RenditionsRefused.Load(); n != 1 {
		t.Errorf("%d refusals, want 1", n)
	}
	s.expectShortages() // a shorter ladder is none
	await(t, "the surcharge", func() bool { return s.price("b/1") == 1+busySurcharge })

	// Each broadcast of an account gets one rendition before any gets two.
	second, _ := s.take("a/2")
	s.listed(second, "72p")
	spare.expectEviction(t)
	s.listed(first, "72p")

	other, _ := s.take("b/1")
	s.watch(other, s.listed(other, "72p")["72p"]).awaitGroups(t, 1)
	await(t, "two evictions", func() bool { return s.RenditionsEvicted.Load() == 2 })
	s.expectShortages(apitypes.Shortage{Resource: "memory", Scope: "a"})

	cameras["a/2"].end()
	cameras["b/1"].end()
	await(t, "two jobs to end", func() bool { return s.Jobs.Load() == 1 })
	await(t, "the ladder to grow back", func() bool { return s.Reserved() > 32<<20 })
	cameras["a/1"].end()
	await(t, "all memory to be free", func() bool { return s.Reserved() == 0 })
}

// The estimate assumes three reference frames. This source has sixteen, and would take more than the worker has.
func TestEncoderThatOutgrowsTheMemoryIsEvicted(t *testing.T) {
	if runtime.GOOS != "linux" {
		testtool.NotApplicable(t, "only Linux tells the memory of a process")
	}
	t.Parallel()
	s := newStudio(t, func(c *Config) { c.Memory, c.Ladder = 32<<20, c.Ladder[1:] })
	s.publish("a/1", "-f lavfi -i color=s=1280x720:r=30:d=1 -c:v libx264 -preset ultrafast -refs 16 -pix_fmt yuv444p -f mpegts")
	b, _ := s.take("a/1")
	format, _ := s.only(b)
	s.watch(b, format).expectEviction(t)
	await(t, "refusals of the fallback, and of the next attempt", func() bool { return s.RenditionsRefused.Load() == 2 })
	s.expectShortages(apitypes.Shortage{Resource: "memory", Scope: "a"})
	if reserved, encoders := s.Reserved(), s.Encoders.Load(); reserved != 0 || encoders != 0 {
		t.Errorf("%d bytes reserved, and %d encoders", reserved, encoders)
	}
}

func TestMostUsefulRenditionsComeFirst(t *testing.T) {
	var all []*candidate
	for _, lines := range []int{720, 480, 240, 144, 0} {
		c := &candidate{}
		c.from.Rendition = catalog.Rendition{Video: lines > 0}
		c.output.Width, c.output.Height = 2*lines, lines
		all = append(all, c)
	}
	slices.SortFunc(all, byUsefulness)
	var order []int
	for _, c := range all {
		order = append(order, c.lines())
	}
	if want := []int{0, 240, 480, 144, 720}; !slices.Equal(order, want) {
		t.Errorf("order %v, want %v", order, want)
	}
}

// Whatever renditions come, grow and go, the memory stays within its limit. Once they stop, their retries stop evicting.
func TestMemoryComesToRest(t *testing.T) {
	const limit = 100
	for seed := range uint64(testtool.Rounds(2000, 20_000, 200_000)) {
		random := rand.New(rand.NewPCG(seed, 1))
		m := newMemory(limit, func() {})
		type step struct {
			broadcast int
			bytes     int64
			held      *reservation
		}
		var steps []*step
		heldDown := make(map[int]bool) // by broadcast
		for range 12 {
			steps = append(steps, &step{broadcast: random.IntN(6), bytes: 5 + random.Int64N(50)})
		}
		retry := func() (evictions int) {
			for _, s := range steps {
				if s.held != nil {
					continue
				}
				spare := slices.ContainsFunc(steps, func(other *step) bool { return other.broadcast == s.broadcast && other.held != nil })
				r := &reservation{account: fmt.Sprint(s.broadcast % 3), bytes: s.bytes, spare: spare, heldDown: heldDown[s.broadcast]}
				r.evict = func() {
					heldDown[s.broadcast] = true
					s.held = nil
					evictions++
				}
				if m.reserve(r) {
					s.held = r
				}
			}
			return evictions
		}
		for range 5 {
			retry()
			if s := steps[random.IntN(len(steps))]; s.held != nil {
				s.bytes += random.Int64N(30)
				m.grow(s.held, s.bytes)
			}
			var sum int64
			for _, s := range steps {
				if s.held != nil {
					sum += s.bytes
				}
			}
			if sum != m.used() || sum > limit {
				t.Fatalf("seed %d: %d bytes are held, and %d counted", seed, sum, m.used())
			}
		}
		for range 10 {
			retry()
		}
		if n := retry() + retry(); n > 0 {
			t.Errorf("seed %d: still %d evictions", seed, n)
		}
	}
}
