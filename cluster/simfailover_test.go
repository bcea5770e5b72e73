package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// diamond has the origin o, the edge e, and between them a and the dearer b.
var diamond = []string{"a-o", "e-a", "b-o:5", "e-b:5"}

// film has groups of 1.5 s.
var film = simmesh.Publishing{Rate: 2_000_000, Stretch: 15}

const ms = time.Millisecond

// fault is something that happens to the route over a.
type fault struct {
	name   string
	cause  route.Cause
	gap    time.Duration // the longest that a viewer may see without protection
	strike func(m *simmesh.Mesh)
}

var faults = []fault{
	{"relay", route.CauseDown, 700 * ms, func(m *simmesh.Mesh) { m.Relay("a").Crash() }},
	{"last link", route.CauseDown, 700 * ms, func(m *simmesh.Mesh) { m.Cut("e-a") }},
	{"first link", route.CauseDown, 700 * ms, func(m *simmesh.Mesh) { m.Cut("a-o") }},
	{"to the edge", route.CauseDown, 700 * ms, func(m *simmesh.Mesh) { m.Link("e-a").Set(simlink.Line{Delay: latency, Deaf: true}) }},
	{"from the edge", route.CauseDown, 700 * ms, func(m *simmesh.Mesh) { m.Link("e-a").Set(simlink.Line{Delay: latency, Mute: true}) }},
	{"narrow", route.CauseSlow, time.Second, func(m *simmesh.Mesh) { m.Link("e-a").Narrow(film.Rate * 6 / 10) }},
}

// show is a mesh in which a viewer at e has been watching a publisher at o.
type show struct {
	*simmesh.Mesh
	t     *testing.T
	p     *simmesh.Publisher
	got   *simmesh.Viewer
	since time.Time
}

func startShow(t *testing.T, m *simmesh.Mesh, as simmesh.Publishing) show {
	t.Helper()
	m.Start()
	s := show{Mesh: m, t: t, p: m.PublishAs("o", cam, as), got: m.Subscribe("e", cam)}
	time.Sleep(3 * time.Second)
	s.since = time.Now()
	time.Sleep(400 * ms)
	return s
}

func protect(m *simmesh.Mesh) *simmesh.Mesh {
	for _, r := range m.Relays() {
		r.Origin().Protect(func(string) bool { return true })
	}
	return m
}

// ends checks that the viewer got each frame once, and waited for none longer than gap.
func (s show) ends(gap time.Duration) simmesh.Playout {
	s.t.Helper()
	sent := s.p.Pause()
	time.Sleep(time.Second)
	if got := s.got.Tally(s.p); got.Last+1 != sent || len(got.Missing) > 0 || got.Twice > 0 || got.Resets > 0 {
		s.t.Errorf("the viewer got %+v of %d groups, want each once", got, sent)
	}
	out := s.got.Playout(s.p, s.since)
	if s.t.Logf("longest gap %v", out.Gaps[0]); out.Gaps[0] > gap || out.Lost > 0 {
		s.t.Errorf("the longest gap is %v and %d frames are lost, want at most %v and none", out.Gaps[0], out.Lost, gap)
	}
	return out
}

func TestFailover(t *testing.T) {
	for _, f := range faults {
		if f.name == "from the edge" && !transport.DelayBased() {
			f.gap = 1200 * ms // quic-go as it is does not show acknowledgements
		}
		t.Run(f.name, func(t *testing.T) {
			testtool.SlowUnless(t, f.name == "relay")
			inBubble(t, func(t *testing.T) {
				s := startShow(t, simmesh.Prepare(t, latency, diamond...), film)
				via(t, s.got, "a")
				f.strike(s.Mesh)
				time.Sleep(4 * time.Second)
				via(t, s.got, "b")
				if f.name == "last link" && s.Relay("e").Origin().Healths()[s.Relay("a").ID()] != route.Down {
					t.Error("the link is not shown as down")
				}
				gap := s.ends(f.gap).Gaps[0]
				all := s.Relay("e").Switches()
				if f.cause == route.CauseSlow && len(all) == 1 && all[0].Cause == route.CauseSuspect {
					f.cause = route.CauseSuspect // the queue of a narrow link can be noticed first
				}
				if len(all) != 1 || all[0].Cause != f.cause || !all[0].Resumed || (all[0].Gap-gap).Abs() > 300*ms {
					t.Errorf("the edge reports %+v, want one switch for the reason %v with a gap near %v", all, f.cause, gap)
				}
			})
		})
	}
}

func TestFailoverInEveryProtocol(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for name, speak := range map[string]func(m *simmesh.Mesh){
		"without prices":      func(m *simmesh.Mesh) { m.SpeakLite(lite.V05) },
		"MoQ Transport":       func(m *simmesh.Mesh) { m.Speak(moqt.Draft22) },
		"without credentials": (*simmesh.Mesh).Public,
	} {
		for _, f := range faults[1:3] {
			t.Run(name+"/"+f.name, func(t *testing.T) {
				inBubble(t, func(t *testing.T) {
					m := simmesh.Prepare(t, latency, "a-o", "e-a", "c-o", "b-c", "e-b")
					speak(m)
					s := startShow(t, m, simmesh.Publishing{})
					via(t, s.got, "a")
					f.strike(m)
					time.Sleep(3 * time.Second)
					s.ends(time.Second) // the other route has a hop more
				})
			})
		}
	}
}

func TestFlappingLinkIsDamped(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for _, link := range []string{"e-a", "a-o"} {
		inBubble(t, func(t *testing.T) {
			s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
			for range 5 {
				s.Cut(link)
				time.Sleep(3 * time.Second)
				s.Heal()
				time.Sleep(3 * time.Second)
			}
			s.Until(time.Minute, func() bool { return s.got.Via() == "a" })
			if third := s.ends(700 * ms).Gaps[2]; third > 150*ms {
				t.Errorf("%s: a third gap of %v", link, third)
			}
		})
	}
}

func TestProtection(t *testing.T) {
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			testtool.SlowUnless(t, f.name == "relay")
			inBubble(t, func(t *testing.T) {
				s := startShow(t, protect(simmesh.Prepare(t, latency, diamond...)), film)
				for name, want := range map[string]route.Protection{"e": route.Protected, "a": route.NoViewers, "b": route.NoViewers} {
					if got := s.Relay(name).Origin().Protection(cam); got != want {
						t.Errorf("at %s: %v, want %v", name, got, want)
					}
				}
				if first, second := s.Link("e-a").Bytes(), s.Link("e-b").Bytes(); second > first*12/10 {
					t.Errorf("%d bytes over the second route, and %d over the first", second, first)
				}
				f.strike(s.Mesh)
				time.Sleep(4 * time.Second)
				s.ends(100 * ms)
			})
		})
	}
}

// Each of two relays with viewers is the other's second route. Both survive the loss of a link, and
// are protected again when it is back.
func TestProtectionOfNeighbours(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := startShow(t, protect(simmesh.Prepare(t, latency, "e-o", "f-o", "e-f")), simmesh.Publishing{})
		s.Subscribe("f", cam)
		both := func() bool {
			return s.Relay("e").Origin().Protection(cam) == route.Protected && s.Relay("f").Origin().Protection(cam) == route.Protected
		}
		s.Until(time.Second, both)
		s.Cut("e-o")
		time.Sleep(3 * time.Second)
		s.Heal()
		s.Until(10*time.Second, both)
		s.ends(100 * ms)
	})
}

// The link holds its packets for a moment and loses none.
func TestFalseAlarm(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
		standby := s.PublishAs("b", cam, simmesh.Publishing{Cost: 1000})
		s.Link("e-a").Delay(400 * ms)
		time.Sleep(100 * ms)
		s.Heal()
		time.Sleep(5 * time.Second)
		s.ends(500 * ms)
		if s.Link("e-a").Alarms() == 0 || s.got.Tally(standby).Whole > 0 {
			t.Errorf("%d alarms and %+v from the standby, want an alarm and nothing", s.Link("e-a").Alarms(), s.got.Tally(standby))
		}
	})
}

func TestNoSwitchWithoutCause(t *testing.T) {
	testtool.SlowWithRace(t)
	long := time.Duration(testtool.Rounds(20, 150, 600)) * time.Second
	for name, begin := range map[string]func(s show){
		"loss":   func(s show) { s.Link("e-a").Set(simlink.Line{Delay: latency, Loss: 0.05}) },
		"jitter": func(s show) { s.Link("e-a").Set(simlink.Line{Delay: 150 * ms, Jitter: 30 * ms}) },
		"pause":  func(s show) { s.p.Pause() },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				delay := map[bool]time.Duration{false: latency, true: 150 * ms}[name == "jitter"]
				s := startShow(t, simmesh.Prepare(t, delay, diamond...), simmesh.Publishing{Rate: 200_000, Stretch: 15})
				begin(s)
				time.Sleep(long)
				if all := s.Relay("e").Switches(); len(all) > 0 || s.Link("e-a").Alarms() > 0 {
					t.Errorf("%d alarms and switches %+v, want none", s.Link("e-a").Alarms(), all)
				}
			})
		})
	}
}

func TestSwitchOfAPausedBroadcastHasNoGap(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
		s.p.Pause()
		time.Sleep(25 * time.Second)
		s.Cut("e-a")
		time.Sleep(6 * time.Second)
		if all := s.Relay("e").Switches(); len(all) != 1 || all[0].Gap != 0 || all[0].Resumed {
			t.Errorf("the edge reports %+v, want one switch without a gap", all)
		}
	})
}

func TestIdleLinkIsQuiet(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
		s.p.Pause()
		time.Sleep(time.Second)
		used, idle := s.Link("e-a").Packets(), s.Link("e-b").Packets()
		time.Sleep(10 * time.Second)
		if used, idle = s.Link("e-a").Packets()-used, s.Link("e-b").Packets()-idle; used < 190 || idle > 10 {
			t.Errorf("in 10 s %d packets on the link in use and %d on the other, want 200 probes and only keep-alives", used, idle)
		}
	})
}

func TestStandbyTakesOver(t *testing.T) {
	for name, stop := range map[string]func(*simmesh.Publisher){"killed": (*simmesh.Publisher).Crash, "stopped": (*simmesh.Publisher).Finish} {
		for _, at := range []string{"o", "b"} {
			t.Run(name+", standby at "+at, func(t *testing.T) {
				inBubble(t, func(t *testing.T) {
					s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
					standby := s.PublishAs(at, cam, simmesh.Publishing{Cost: 1000})
					time.Sleep(time.Second)
					stop(s.p)
					time.Sleep(3 * time.Second)
					next := s.got.Playout(standby, s.since)
					gap := next.First.Sub(s.got.Playout(s.p, s.since).Last)
					if t.Logf("gap %v", gap); next.Frames == 0 || gap > 2*time.Second || s.got.Ended() {
						t.Errorf("%d frames of the standby after %v, end of the track %v; want frames within 2s and no end", next.Frames, gap, s.got.Ended())
					}
					if last, _ := s.Relay("e").Origin().LastSwitch(cam); !last.Resumed || last.To[0] != standby.ID() {
						t.Errorf("the edge reports %+v, want a switch to the standby", s.Relay("e").Switches())
					}
				})
			})
		}
	}
}

func TestCleanStopWithoutStandby(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
		s.p.Finish()
		s.Until(300*ms, s.got.Ended)
	})
}

func TestPublisherReturnsAtDearerRelay(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := startShow(t, simmesh.Prepare(t, latency, diamond...), simmesh.Publishing{})
		s.p.Reconnect("b")
		time.Sleep(3 * time.Second)
		s.ends(time.Second)
	})
}

// Eight broadcasts meet a link with room for five.
func TestCapacity(t *testing.T) {
	testtool.Slow(t)
	const rate = 200_000
	for _, link := range []string{"e-a", "a-o"} {
		t.Run(link, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				m := simmesh.Prepare(t, latency, diamond...)
				const capacity = rate * 5 * 11 / 10 // with the headers of packets
				m.Link(link).Limit(capacity)
				m.Start()
				m.Link(link).Set(simlink.Line{Delay: latency, Rate: capacity / 8, Queue: 12_000})
				shows := make([]show, 8)
				for i := range shows {
					path := fmt.Sprint("cam", i)
					shows[i] = show{p: m.PublishAs("o", path, simmesh.Publishing{Rate: rate, Stretch: 15}), got: m.Subscribe("e", path), since: time.Now()}
					time.Sleep(time.Second)
				}
				time.Sleep(10 * time.Second)
				var frames, missed, carried int
				for _, s := range shows {
					out := s.got.Playout(s.p, s.since.Add(time.Second))
					frames, missed = frames+out.Frames+out.Lost, missed+out.Late+out.Lost
					if s.got.Via() == "a" {
						carried++
					}
				}
				if t.Logf("%d of %d frames missed, %d carried, %d switches", missed, frames, carried, len(m.Relay("e").Switches())); missed > frames/100 || carried < 4 {
					t.Error("want 99 % of the frames in time, and four broadcasts or more on the link")
				}
			})
		})
	}
}

// The first frame of a broadcast that nobody watches takes one round trip for each link, those of
// viewer and publisher included.
func TestFirstFrame(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := simmesh.New(t, 50*ms, "b-a", "c-b", "d-c")
		m.Publish("a", cam)
		m.Quiet(time.Second)
		took, err := m.Ask("d", cam, "v")
		if want := 5 * 100 * ms; err != nil || took > want+20*ms {
			t.Errorf("the first group came after %v, %v; want %v", took, err, want)
		}
	})
}
