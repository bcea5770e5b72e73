package server

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// troubledShow is a show on twins that suffers one fault after the other.
type troubledShow struct {
	*twins
	random   *rand.Rand
	encoders []*encoder
	at       *machine // that the encoder is connected to
	allowed  int      // seconds that the faults so far may have cost
}

func (s *troubledShow) other(m *machine) *machine {
	if m == s.one {
		return s.two
	}
	return s.one
}

func (s *troubledShow) encoder() *encoder { return s.encoders[len(s.encoders)-1] }

// sleep sleeps for up to some seconds more than a least time.
func (s *troubledShow) sleep(least time.Duration, seconds int) {
	time.Sleep(least + time.Duration(s.random.IntN(seconds*1000))*time.Millisecond)
}

func (s *troubledShow) connect(at ...*machine) {
	s.at, s.encoders = at[0], append(s.encoders, s.air("cam", fmt.Sprint("run", len(s.encoders)), at...))
}

// separate cuts a machine off. The encoder moves to the other one if that was its machine, unless it stays behind.
func (s *troubledShow) separate(m *machine, staysBehind bool) {
	e, left := s.encoder(), s.other(m)
	s.cutOff(m)
	switch {
	case s.at != m:
		e.at[m].Withdraw()
	case staysBehind:
		e.at[left].Withdraw()
	default:
		e.stop()
		s.sleep(time.Second, 8)
		s.connect(left)
		e.withdraw()
	}
	s.allowed += 12 // a chunk and its upload
}

// join ends separate. The encoder's broadcast and the claims arrive in either order.
func (s *troubledShow) join() {
	e, far := s.encoder(), s.other(s.at)
	steps := []func(){s.mend, func() { e.at[far] = far.origin.Publish("cam", far.watched(e)) }}
	s.random.Shuffle(2, func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		step()
		s.sleep(0, 12)
	}
}

func (s *troubledShow) suffer() {
	m := []*machine{s.one, s.two}[s.random.IntN(2)]
	fault := []string{"loss", "silence", "partition", "restart", "bucket", "reconnect"}[s.random.IntN(6)]
	s.t.Logf("%s: %s at %s, with the encoder at %s", time.Now().Format(time.TimeOnly), fault, m.tag, s.at.tag)
	switch fault {
	case "loss":
		s.separate(m, false)
		m.kill()
		s.sleep(0, 200)
		s.join()
		m.start()
	case "silence", "partition":
		s.separate(m, fault == "partition")
		s.sleep(0, 200)
		s.join()
	case "restart":
		m.stop()
		s.sleep(0, 20)
		m.start()
		s.allowed++
	case "bucket":
		m.noBucket.Store(true)
		s.sleep(0, 200)
		s.mend()
	case "reconnect":
		s.encoder().finish()
		s.connect(m, s.other(m))
		s.allowed++
	}
}

// Whatever happens to one machine at a time, both archives end up with one timeline that lacks only the documented seconds.
func TestTwinsUnderRandomFaults(t *testing.T) {
	seeds := []uint64{77, 178} // in these both twins wait for a new publisher at once
	for seed := range uint64(testtool.Rounds(0, 5, 200)) {
		if !slices.Contains(seeds, seed) {
			seeds = append(seeds, seed)
		}
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			twinTest(t, func(w *twins) {
				s := &troubledShow{twins: w, random: rand.New(rand.NewPCG(seed, 0))}
				s.connect(w.two, w.one)
				for range 5 {
					s.sleep(45*time.Second, 30) // uploads are tried again within that
					s.suffer()
				}
				time.Sleep(time.Minute)
				s.encoder().finish()
				time.Sleep(time.Minute)

				spans := w.one.aired(s.encoders...)
				if other := w.two.aired(s.encoders...); !slices.Equal(spans, other) {
					w.t.Errorf("the timelines differ: %q and %q", spans, other)
				}
				var sent int
				for _, e := range s.encoders {
					sent += e.next / framesInGroup
				}
				all := w.one.store.Timeline("cam", w.one.store.Run("cam", "").TimelineID())
				last := all[len(all)-1]
				if lacks := sent - int((last.Position + last.Length()).Seconds()); lacks < -1 || lacks > s.allowed+1 || len(all) != last.Number+1 {
					w.t.Errorf("%q lacks %d of %d s, of which %d are allowed", spans, lacks, sent, s.allowed)
				}
				for _, run := range w.one.store.Runs("cam") {
					if run.TimelineID() != last.Timeline {
						w.t.Errorf("run %s is in a second timeline beside %q", run.ID, spans)
					}
				}
			})
		})
	}
}
