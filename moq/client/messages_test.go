package client_test

import (
	"context"
	"fmt"
	"iter"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Twenty tracks on one session lose nothing while their relay is away for less than MaxAge, even if that is longer than
// caches keep a group.
func TestMessagesOutlastAnOutage(t *testing.T) {
	for _, outage := range []time.Duration{8 * time.Second, 40 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			testtool.SlowUnless(t, outage < 10*time.Second)
			inSite(t, protocol.Finished, func(t *testing.T, s *site) {
				m := &messageRun{site: s, rand: rand.New(rand.NewPCG(1, 1))}
				opts := s.options(client.Options{MaxAge: time.Minute})
				opts.Relays = nil
				url := s.relays[0].url
				a := m.publish(url, "alice", 1, 20, opts)
				room, err := client.Connect(s.ctx, url, opts)
				if err != nil {
					t.Fatal(err)
				}
				defer room.Close()
				for i := range a.tracks {
					m.judge(&judge{name: "alice", age: time.Minute, whole: true}, room.Subscribe(s.ctx, "alice", strconv.Itoa(i)))
				}
				write := func(d time.Duration) {
					for range d / (200 * time.Millisecond) {
						time.Sleep(200 * time.Millisecond)
						m.write(a, 1, 0)
					}
				}
				write(2 * time.Second)
				if n := s.relays[0].sessions(); n != 2 {
					t.Errorf("the relay has %d sessions, want 2", n)
				}
				s.relays[0].stop()
				write(outage)
				s.relays[0].start()
				write(2 * time.Second)
				m.finish()
			})
		})
	}
}

// A reader asks for messages that its relay has never had, and whose numbers neither knows. They are more than a track remembers.
func TestBacklogWithUnusedNumbers(t *testing.T) {
	testtool.SlowWithRace(t)
	inSite(t, protocol.Finished, func(_ *testing.T, s *site) {
		m := &messageRun{site: s, numbers: testnumbers.SparseOf(1), linked: true}
		m.link()
		opts := s.options(client.Options{MaxAge: lasting})
		opts.Relays = nil
		a := m.publish(s.relays[0].url, "alice", 1, 1, opts)
		m.write(a, 2500, 0)
		for _, backlog := range []bool{false, true} {
			opts := s.options(client.Options{MaxAge: fleeting})
			opts.Relays = nil
			if backlog {
				opts.MaxAge, opts.Backlog = lasting, true
			}
			time.Sleep(moq.CacheExpiry + 10*time.Second)
			m.write(a, 1, 0)
			m.judge(&judge{name: "alice", age: opts.MaxAge, whole: backlog}, client.Subscribe(s.ctx, s.relays[1].url, "alice", "0", opts))
			time.Sleep(time.Second)
			m.write(a, 1, 0)
		}
		m.finish()
	})
}

// A publisher resets a message that is too old for the relay's readers, just as one joins who still wants it.
func TestMessageThatExpiresForAnotherReader(t *testing.T) {
	for _, age := range []time.Duration{lasting, 10 * fleeting} {
		t.Run(age.String(), func(t *testing.T) { messageExpiresForAnother(t, age) })
	}
}

func messageExpiresForAnother(t *testing.T, wanted time.Duration) {
	inSite(t, protocol.Finished, func(_ *testing.T, s *site) {
		m, url := &messageRun{site: s}, s.relays[0].url
		read := func(age time.Duration) {
			opts := s.options(client.Options{MaxAge: age, Backlog: true})
			m.judge(&judge{name: "alice", age: age, whole: true}, client.Subscribe(s.ctx, url, "alice", "0", opts))
		}
		opts := s.options(client.Options{MaxAge: lasting})
		far := s.net.Host("10.0.2.1:1", simlink.Line{Delay: 300 * time.Millisecond})
		dial := opts.DialConfig()
		dial.Listen = func(string) (net.PacketConn, error) { return far, nil }
		opts.Relays = nil
		a := m.publish(url, "alice", 1, 1, opts.Over(dial))
		read(fleeting)
		time.Sleep(10 * time.Second)
		m.write(a, 1, 2<<20) // takes many round trips
		m.write(a, 1, 0)
		time.Sleep(fleeting)
		read(wanted)
		time.Sleep(200 * time.Millisecond) // the publisher has not heard of that reader yet
		m.write(a, 1, 0)
		m.finish()
	})
}

// TestRandomMessages runs random schedules of bursts, slow handlers, late joins, takeovers, and relays that restart,
// fall silent or lose packets. test/e2e has the same test for JavaScript.
func TestRandomMessages(t *testing.T) {
	testtool.SlowWithRace(t)
	for seed := range testtool.Rounds[uint64](1, 6, 500) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			versions := protocol.Finished
			if seed%4 == 3 {
				versions = protocol.Versions{Lite: []lite.Version{lite.V05}}
			}
			inSite(t, versions, func(_ *testing.T, s *site) {
				m := &messageRun{site: s, rand: rand.New(rand.NewPCG(seed, 1))}
				m.linked = seed%2 == 0
				m.runRandomly()
			})
		})
	}
}

// TestRandomMessagesWithUnusedNumbers has the same schedules, and the same judge.
func TestRandomMessagesWithUnusedNumbers(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for seed := range testtool.Rounds[uint64](1, 6, 200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inSite(t, protocol.Finished, func(_ *testing.T, s *site) {
				m := &messageRun{site: s, rand: rand.New(rand.NewPCG(seed, 1)), numbers: testnumbers.SparseOf(seed), linked: seed%4 < 2}
				m.runRandomly()
			})
		})
	}
}

// messageRun is publishers and readers of numbered messages.
type messageRun struct {
	*site
	rand    *rand.Rand
	numbers testnumbers.Numbering
	linked  bool   // the second relay dials the first, and clients may know only one of them
	unlink  func() // ends that link
	judges  []*judge
	mu      sync.Mutex // guards what follows, and the state of judges
	authors []*author  // the newest last
}

// author writes the same messages to each of its tracks.
type author struct {
	*client.Publisher
	name    string
	id      int // tells the publishers of a name apart
	age     time.Duration
	tracks  []*client.Track
	written []time.Time // of each message
	vanish  context.CancelFunc
}

// judge reads one track.
type judge struct {
	name   string
	age    time.Duration
	whole  bool // it has asked for the backlog, or was there from the start
	slow   bool
	author int
	next   int
	ended  bool
	warned bool // it was told since its last message that the track has broken off
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// The lasting age outlasts a run, the fleeting one hardly an outage.
const lasting, fleeting = 10 * time.Minute, 2 * time.Second

func (m *messageRun) runRandomly() {
	m.link()
	publish := func(name string, id int, age time.Duration) *author {
		opts := m.options(client.Options{MaxAge: age})
		if m.linked && pick(m.rand, true, false) {
			opts.Relays = nil
		}
		return m.publish(m.relays[0].url, name, id, 1, opts)
	}
	authors := []*author{publish("alice", 1, lasting), publish("bob", 1, pick(m.rand, lasting, fleeting))}
	m.join("alice")
	m.join("bob")
	repair := func() {}
	for step := range 40 {
		i := m.rand.IntN(len(authors))
		switch a := authors[i]; {
		case step%8 == 3:
			repair()
			repair = m.fault()
		case m.rand.IntN(5) == 0:
			repair()
			repair = func() {}
		case m.rand.IntN(8) == 0:
			m.join(a.name)
		case m.rand.IntN(20) == 0:
			repair()
			repair = func() {}
			a.vanish()
			authors[i] = publish(a.name, a.id+1, a.age)
		}
		m.write(authors[i], pick(m.rand, 1, 1, 10, 40, 300), pick(m.rand, 0, 0, 0, 3000))
		time.Sleep(pick(m.rand, 0, 10*time.Millisecond, 300*time.Millisecond, 2*time.Second, 5*time.Second))
	}
	repair()
	if pick(m.rand, true, false) {
		m.finish()
	} else {
		m.finishUnseen(authors)
	}
}

// link makes the second relay, as it runs now, keep a session with the first.
func (m *messageRun) link() {
	ctx, cancel := context.WithCancel(m.ctx)
	m.unlink = cancel
	if !m.linked {
		return
	}
	cfg := client.Config{Dial: m.options(client.Options{}).DialConfig(), Origin: m.relays[1].up.Load().origin}
	cfg.Versions, cfg.Link = m.versions, true
	m.clients.Go(func() {
		if err := client.Run(ctx, m.relays[0].url, cfg, nil); ctx.Err() == nil {
			m.t.Errorf("the link has ended: %v", err)
		}
	})
}

// fault impairs one relay or both, and returns what repairs them.
func (m *messageRun) fault() (repair func()) {
	relays := pick(m.rand, m.relays[:1], m.relays[:1], m.relays[1:], m.relays[:])
	kind := pick(m.rand, "stopped", "stopped", "silent", "lossy")
	m.t.Logf("%v: %d relays from %s are %s", time.Now().Format("04:05.0"), len(relays), relays[0].url, kind)
	const delay = 20 * time.Millisecond
	for _, r := range relays {
		switch kind {
		case "stopped":
			r.stop()
			if r == m.relays[1] {
				m.unlink()
			}
		case "silent":
			r.host.Cut()
		case "lossy":
			r.host.Set(simlink.Line{Delay: delay, Loss: 0.1})
		}
	}
	return func() {
		m.t.Logf("%v: repaired", time.Now().Format("04:05.0"))
		for _, r := range relays {
			r.host.Set(simlink.Line{Delay: delay})
			if kind == "stopped" {
				r.start()
			}
			if kind == "stopped" && r == m.relays[1] {
				m.link()
			}
		}
	}
}

func (m *messageRun) publish(url, name string, id, tracks int, opts *client.Options) *author {
	a := &author{name: name, id: id, age: opts.MaxAge}
	var ctx context.Context
	ctx, a.vanish = context.WithCancel(m.ctx)
	var err error
	a.Publisher, err = client.Publish(ctx, url, name, opts)
	if err != nil {
		m.t.Fatal(err)
	}
	for i := range tracks {
		a.tracks = append(a.tracks, a.Track(strconv.Itoa(i)))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.authors = append(m.authors, a)
	return a
}

func (m *messageRun) write(a *author, count, padding int) {
	m.mu.Lock()
	first := len(a.written)
	for range count {
		a.written = append(a.written, time.Now())
	}
	m.mu.Unlock()
	if len(a.tracks) == 1 {
		m.t.Logf("%v: %s %d writes %d from %d", time.Now().Format("04:05.0"), a.name, a.id, count, first)
	}
	for n := first; n < first+count; n++ {
		for _, track := range a.tracks {
			track.NumberNext(m.numbers, n)
			if _, err := fmt.Fprintln(track, a.id, n, strings.Repeat("x", padding)); err != nil {
				m.t.Fatal(err)
			}
		}
	}
}

// join starts a reader that knows one relay, or both.
func (m *messageRun) join(name string) {
	j := &judge{name: name, age: pick(m.rand, lasting, lasting, fleeting), whole: pick(m.rand, true, false)}
	j.slow = pick(m.rand, true, false)
	opts := m.options(client.Options{MaxAge: j.age, Backlog: j.whole})
	opts.OnGap = func(_, _ string, gap client.Gap) {
		m.mu.Lock()
		defer m.mu.Unlock()
		j.warned = gap.Reason == client.GapBrokenOff
	}
	url := pick(m.rand, m.relays[:]...).url
	opts.Relays = nil
	if pick(m.rand, true, false) {
		opts.Relays = []string{m.relays[0].url, m.relays[1].url}
	}
	m.t.Logf("%v: %+v joins at %s, then %v", time.Now().Format("04:05.0"), *j, url, opts.Relays)
	m.judge(j, client.Subscribe(m.ctx, url, name, "0", opts))
}

func (m *messageRun) judge(j *judge, frames iter.Seq2[client.Frame, error]) {
	m.judges = append(m.judges, j)
	m.clients.Go(func() {
		for f, err := range frames {
			if err == nil {
				err = m.check(j, f)
			}
			if err != nil && m.ctx.Err() == nil {
				m.t.Errorf("%v: %+v: %v", time.Now().Format("04:05.0"), *j, err)
			}
			if j.slow {
				time.Sleep(5 * time.Millisecond)
			}
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		j.ended = true
	})
}

// check demands that a message is the next, or that its gap covers exactly those between, which have to be too old.
func (m *messageRun) check(j *judge, f client.Frame) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	var id, n int
	if _, err := fmt.Sscan(string(f.Payload), &id, &n); err != nil {
		return err
	}
	begins, replaced, due := id != j.author, id != j.author && j.author != 0, j.next
	if begins {
		due = 0
	}
	j.author, j.next, j.warned = id, n+1, false
	var gap client.Gap
	if f.Gap != nil {
		gap = *f.Gap
	}
	// A group of which one frame has arrived, but not the end, may have had more.
	lowest, _ := m.numbers.Index(gap.First)
	above, _ := m.numbers.Index(gap.Last + 1)
	first := int(lowest) + gap.Frame
	switch {
	case replaced != (gap.Reason == client.GapNewPublisher):
		return fmt.Errorf("message %d.%d has the gap %+v, but replaced = %v", id, n, gap, replaced)
	case n < due:
		return fmt.Errorf("message %d comes again, or late: want %d", n, due)
	case !replaced && (f.Gap != nil || n > due) && (f.Gap == nil || first != due || int(above) != n):
		return fmt.Errorf("message %d comes for %d with the gap %+v", n, due, gap)
	case n == due || begins && !j.whole:
		return nil
	}
	a := m.authorOf(j.name, id)
	if age := time.Since(a.written[n-1]); age < min(a.age, j.age) {
		return fmt.Errorf("messages %d to %d are lost at an age of %v: %+v", due, n-1, age, gap)
	}
	return nil
}

// authorOf returns a publisher of a name; id 0 = the last.
func (m *messageRun) authorOf(name string, id int) (found *author) {
	for _, a := range m.authors {
		if a.name == name && (a.id == id || id == 0) {
			found = a
		}
	}
	return found
}

// catchUp demands that all readers get the last message while nothing more is written.
func (m *messageRun) catchUp() {
	m.await("caught up", func(j *judge) bool {
		a := m.authorOf(j.name, 0)
		return len(a.written) == 0 || j.author == a.id && j.next == len(a.written)
	})
}

// finishUnseen lets the publishers write and leave while no relay runs, and demands that readers are told whose
// maximum age passes.
func (m *messageRun) finishUnseen(authors []*author) {
	for _, a := range authors {
		m.write(a, 1, 0)
	}
	m.catchUp()
	m.unlink()
	for _, r := range m.relays {
		r.stop()
	}
	for _, a := range authors {
		m.write(a, 10, 0)
		a.vanish()
	}
	m.await("been told", func(j *judge) bool { return j.warned == (j.age == fleeting) && !j.ended })
}

// finish demands that all readers catch up, and end when their publishers close.
func (m *messageRun) finish() {
	m.catchUp()
	time.Sleep(20 * time.Second) // Close could not deliver to a relay that is still being dialled
	for _, a := range m.authors {
		if a != m.authorOf(a.name, 0) {
			continue
		}
		if err := a.Close(); err != nil {
			m.t.Errorf("close %s: %v", a.name, err)
		}
	}
	m.await("ended", func(j *judge) bool { return j.ended })
}

func (m *messageRun) await(what string, holds func(*judge) bool) {
	deadline := time.Now().Add(time.Minute)
	for _, j := range m.judges {
		for ; ; time.Sleep(time.Second) {
			m.mu.Lock()
			done, state := holds(j), *j
			m.mu.Unlock()
			if done {
				break
			}
			if time.Now().After(deadline) {
				m.t.Fatalf("a reader has not %s: %+v", what, state)
			}
		}
	}
}
