package eventfeed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go/quicvarint"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// background runs do until stop is called or the test ends.
func background(t *testing.T, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() { do(ctx) })
	stop = func() { cancel(); work.Wait() }
	t.Cleanup(stop)
	return stop
}

// site is a relay that is open to everybody, and a store with one stream.
type site struct {
	t      *testing.T
	relay  string
	store  *store.Store
	stream store.Stream
}

func newSite(t *testing.T) *site {
	t.Parallel()
	cfg, _, err := conf.Load([]string{
		"--listen", "127.0.0.1:0", "--listen-tls-generate", "localhost", "--web-http-listen", "127.0.0.1:0",
		"--auth-public", "**", "--admission=false",
	}, func(string) (string, bool) { return "", false }, os.ReadFile)
	must(t, err)
	r, err := relay.New(cfg, relay.Options{})
	must(t, err)
	must(t, r.Listen(t.Context()))
	background(t, func(ctx context.Context) { _ = r.Run(ctx, ctx) })
	s := &site{t: t, relay: "http://" + r.Addrs()["http"].String() + "/"}
	s.store, err = store.Open(filepath.Join(t.TempDir(), "control.db"))
	must(t, err)
	t.Cleanup(func() { must(t, s.store.Close()) })
	s.stream = store.Stream{ID: "st_1", Scope: "tn_1", Namespace: "show", Created: time.Now()}
	must(t, s.store.Migrate(t.Context()))
	must(t, s.store.AddAccount(t.Context(), store.Account{Scope: "tn_1", SecretHash: "h", Created: time.Now()}))
	must(t, s.store.AddStream(t.Context(), s.stream))
	return s
}

// instance runs the publisher of one API instance.
func (s *site) instance() (_ *Publisher, stop func()) {
	p := New(Config{
		Store: s.store, Relays: func(store.Stream) []string { return []string{s.relay} },
		Token: func(store.Stream) (string, error) { return "", nil },
		Warn:  func(_ string, err error) { s.t.Log(err) },
	})
	return p, background(s.t, func(ctx context.Context) { _ = p.Run(ctx) })
}

// send returns the event as it was placed.
func (s *site) send(p *Publisher, e events.Event, at *time.Duration) (placed store.TimedEvent, err error) {
	e.Type = "test"
	err = p.Send(s.t.Context(), s.stream, e, at, func(e store.TimedEvent) error {
		placed = e
		return nil
	})
	return placed, err
}

func (s *site) mustSend(p *Publisher, e events.Event, at *time.Duration) (placed store.TimedEvent) {
	s.t.Helper()
	testproc.Eventually(s.t, "the API reaches the stream", func() (err error) { // a busy machine outlasts frameTimeout
		placed, err = s.send(p, e, at)
		if errors.Is(err, ErrNotLive) || errors.Is(err, ErrNoRelay) || errors.Is(err, ErrNoMedia) {
			return err
		}
		must(s.t, err)
		return nil
	})
	return placed
}

// encoder publishes frames of 20 ms.
type encoder struct {
	newest atomic.Int64 // the timestamp of its last frame, in µs
	stop   func()
}

func (e *encoder) time() time.Duration { return time.Duration(e.newest.Load()) * time.Microsecond }

func (s *site) encode(run string, start time.Duration) *encoder {
	const catalog = `{"run":%q,"audio":{"renditions":{"audio":{"codec":"opus","sampleRate":48000,"numberOfChannels":1}}}}`
	e := new(encoder)
	e.newest.Store(start.Microseconds())
	e.stop = background(s.t, func(ctx context.Context) {
		p, err := client.Publish(ctx, s.relay+s.stream.Scope, s.stream.Namespace, nil)
		if err != nil {
			s.t.Error(err)
			return
		}
		audio := p.Track("audio")
		_, err = fmt.Fprintf(p.Track("catalog.json"), catalog, run)
		for range timing.Ticks(ctx, 20*time.Millisecond) {
			if err == nil {
				_, err = audio.Write(append(quicvarint.Append(nil, uint64(e.newest.Add(20_000))), 0xf8, 0xff, 0xfe))
			}
		}
	})
	return e
}

// viewer collects the events at the stream's side path, from one publisher after the other.
type viewer struct {
	mu  sync.Mutex
	got []string
}

func describe(id, run string, at time.Duration) string { return fmt.Sprint(id, " ", run, " ", at) }

func (s *site) watch() *viewer { return s.watchTrack(events.Track) }

func (s *site) watchTrack(track string) *viewer {
	v, url, path := new(viewer), s.relay+s.stream.Scope, sidepath.Events.Path(s.stream.Namespace)
	background(s.t, func(ctx context.Context) {
		for timing.Sleep(ctx, 10*time.Millisecond) == nil {
			for f, err := range client.Subscribe(ctx, url, path, track, nil) {
				if err != nil {
					break // the API's next publisher is read anew
				}
				v.take(f.Frame)
			}
		}
	})
	return v
}

func (v *viewer) take(f moq.Frame) {
	v.mu.Lock()
	defer v.mu.Unlock()
	records, _, _ := events.Parse(f.Payload) // an error comes without a frame
	for _, r := range records {
		e, _ := r.Event()
		if line := describe(e.ID, e.Run, r.Time); !slices.Contains(v.got, line) {
			v.got = append(v.got, line)
		}
	}
}

func (v *viewer) expect(t *testing.T, sent ...store.TimedEvent) {
	t.Helper()
	var want []string
	for _, e := range sent {
		want = append(want, describe(e.ID, e.Run, e.Time))
	}
	testproc.Eventually(t, "the events arrive", func() error {
		v.mu.Lock()
		defer v.mu.Unlock()
		if !slices.Equal(v.got, want) {
			return fmt.Errorf("got %q, want %q", v.got, want)
		}
		return nil
	})
}

func TestEventsOfTwoInstancesArriveInOrder(t *testing.T) {
	s := newSite(t)
	source, v := s.encode("r1", time.Hour), s.watch()
	a, _ := s.instance()
	b, _ := s.instance()
	var sent []store.TimedEvent
	for i := range 20 {
		e := s.mustSend([]*Publisher{a, b}[i%2], events.Event{ID: fmt.Sprint(i), Duration: time.Hour}, nil)
		if e.Run != "r1" || e.Time <= time.Hour || e.Time > source.time() || i > 1 && e.Time <= sent[i-2].Time {
			t.Errorf("event %d is at %v of %q, and the source at %v", i, e.Time, e.Run, source.time())
		}
		sent = append(sent, e)
	}
	v.expect(t, sent...)
}

func TestEventsOutlastARestartAndATakeover(t *testing.T) {
	s := newSite(t)
	primary := s.encode("r1", time.Hour)
	before, stop := s.instance()
	shown := s.mustSend(before, events.Event{ID: "shown", Duration: time.Hour}, nil)
	s.mustSend(before, events.Event{ID: "planned"}, new(shown.Time+30*time.Minute))
	stop()

	after, _ := s.instance()
	v := s.watch()
	v.expect(t, shown)

	primary.stop()
	s.encode("r2", 0)
	var next store.TimedEvent
	for i := 0; next.Run != "r2"; i++ { // the primary's last frames may still be on their way
		next = s.mustSend(after, events.Event{ID: fmt.Sprint("next", i), Duration: time.Hour}, nil)
	}
	var moved []store.TimedEvent
	testproc.Eventually(t, "the planned event has moved", func() (err error) {
		moved, err = s.store.TimedEvents().After(t.Context(), s.stream.ID, "r2", 0)
		if err == nil && moved[0].ID != "planned" {
			return testproc.ErrNotYet
		}
		return err
	})
	if lead := moved[0].Time - next.Time; lead > 30*time.Minute || lead < 28*time.Minute {
		t.Errorf("the planned event is %v ahead in the new run", lead)
	}
	s.watch().expect(t, moved[1:]...)
}

func TestEventIsPublishedShortlyBeforeItsFrame(t *testing.T) {
	s := newSite(t)
	source, v := s.encode("r1", time.Hour), s.watch()
	p, _ := s.instance()
	first := s.mustSend(p, events.Event{ID: "question"}, nil)
	s.mustSend(p, events.Event{ID: "answer"}, new(first.Time+15*time.Minute))
	hint := s.mustSend(p, events.Event{ID: "hint"}, new(source.time()+events.Lead+200*time.Millisecond))
	v.expect(t, first, hint)
	if ahead := hint.Time - source.time(); ahead > events.Lead {
		t.Errorf("viewers have the event %v before its frame", ahead)
	}
}

// The feeds are never told that the stream has been made public.
func TestPublicTrackHasOnlyWhatWasPostedInPublic(t *testing.T) {
	s := newSite(t)
	s.encode("r1", time.Hour)
	p, stop := s.instance()
	all, public := s.watch(), s.watchTrack(events.PublicTrack)
	rehearsal := s.mustSend(p, events.Event{ID: "rehearsal", Duration: time.Hour}, nil)
	s.stream.Public = true
	welcome := s.mustSend(p, events.Event{ID: "welcome", Duration: time.Hour}, nil)
	if rehearsal.Public || !welcome.Public {
		t.Errorf("the caller is told of %+v and %+v", rehearsal, welcome)
	}
	all.expect(t, rehearsal, welcome)
	public.expect(t, welcome)

	stop()
	p, _ = s.instance()
	next := s.mustSend(p, events.Event{ID: "next"}, nil)
	public.expect(t, welcome, next)
	s.watch().expect(t, rehearsal, welcome, next)
}

func TestRefusals(t *testing.T) {
	testtool.Slow(t)
	s := newSite(t)
	p, _ := s.instance()
	refused := func(what string, e events.Event, at *time.Duration, want error) {
		t.Helper()
		testproc.Eventually(t, what+" is refused", func() error {
			_, err := s.send(p, e, at)
			if err == nil {
				t.Fatalf("%s was accepted", what)
			}
			if !errors.Is(err, want) {
				return err
			}
			return nil
		})
	}
	e := events.Event{ID: "a"}
	refused("an event without a publisher", e, nil, ErrNotLive)

	stop := background(t, func(ctx context.Context) {
		if _, err := client.Publish(ctx, s.relay+s.stream.Scope, s.stream.Namespace, nil); err != nil {
			t.Error(err)
		}
	})
	refused("an event without a catalog", e, nil, ErrNoMedia)
	stop()

	s.encode("r1", time.Hour)
	s.mustSend(p, e, nil)
	refused("the same id", e, nil, store.ErrExists)
	refused("a time long past", events.Event{ID: "b"}, new(59*time.Minute), events.ErrInvalid)
	refused("a time far ahead", events.Event{ID: "b"}, new(3*time.Hour), events.ErrInvalid)
	refused("a value that is not JSON", events.Event{ID: "b", Value: []byte("{")}, nil, events.ErrInvalid)
}

func TestFeedEndsWithItsStream(t *testing.T) {
	s := newSite(t)
	s.encode("r1", 0)
	p, _ := s.instance()
	s.mustSend(p, events.Event{ID: "a", Duration: time.Hour}, nil)
	must(t, s.store.RemoveStream(t.Context(), time.Now(), s.stream.Scope, s.stream.ID))
	testproc.Eventually(t, "the feed has ended", func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.feeds)+len(p.accounts) > 0 {
			return testproc.ErrNotYet
		}
		return nil
	})
}

func TestOneAccountLeavesFeedsForOthers(t *testing.T) {
	p := New(Config{})
	for i := range maxAccountFeeds + 1 {
		_, err := p.join(store.Stream{ID: fmt.Sprint(i), Scope: "greedy"})
		if errors.Is(err, ErrTooManyStreams) != (i == maxAccountFeeds) {
			t.Fatalf("feed %d: %v", i, err)
		}
	}
	_, err := p.join(store.Stream{ID: "other", Scope: "modest"})
	must(t, err)
}

func TestRestartedPublisherWithoutARunInheritsOnlyPlannedEvents(t *testing.T) {
	s := newSite(t)
	first := s.encode("", time.Hour)
	p, _ := s.instance()
	shown := s.mustSend(p, events.Event{ID: "shown", Duration: time.Hour}, nil)
	s.mustSend(p, events.Event{ID: "planned"}, new(shown.Time+30*time.Minute))
	first.stop()

	s.encode("", 0)
	next := shown
	for i := 0; next.Time > time.Hour; i++ { // the last frames of the first may still be on their way
		next = s.mustSend(p, events.Event{ID: fmt.Sprint("next", i), Duration: time.Hour}, nil)
	}
	var kept []store.TimedEvent
	testproc.Eventually(t, "the events are on the new timestamps", func() (err error) {
		kept, err = s.store.TimedEvents().After(t.Context(), s.stream.ID, "", 0)
		if err == nil && (len(kept) != 2 || kept[0].ID != "planned" || kept[0].Time > 35*time.Minute) {
			return fmt.Errorf("the run has %+v", kept)
		}
		return err
	})
	s.watch().expect(t, next)
}

func TestEventOfTheLastFrameIsPublished(t *testing.T) {
	s := newSite(t)
	source, v := s.encode("r1", time.Hour), s.watch()
	p, _ := s.instance()
	first := s.mustSend(p, events.Event{ID: "first"}, nil)
	v.expect(t, first)

	var last store.TimedEvent
	must(t, p.Send(t.Context(), s.stream, events.Event{ID: "last", Type: "test"}, nil, func(e store.TimedEvent) error {
		last = e
		source.stop()
		s.awaitEndOfRun(p)
		return nil
	}))
	v.expect(t, first, last)
}

// awaitEndOfRun waits until an instance has seen the stream's publisher leave.
func (s *site) awaitEndOfRun(p *Publisher) {
	p.mu.Lock()
	c := &p.feeds[s.stream.ID].clock
	p.mu.Unlock()
	must(s.t, c.changed.Wait(s.t.Context(), &c.mu, func() bool { return c.ended }))
}

func TestLastEventOfAnotherInstanceIsPublished(t *testing.T) {
	s := newSite(t)
	source, v := s.encode("r1", time.Hour), s.watch()
	p, _ := s.instance()
	first := s.mustSend(p, events.Event{ID: "first"}, nil)
	v.expect(t, first)

	last := first
	last.ID, last.Time, last.Due = "last", source.time(), time.Now()
	must(t, s.store.TimedEvents().Add(t.Context(), time.Now(), last, 10))
	source.stop()
	v.expect(t, first, last)
}

// A ticket for one show must not get the events of the show before, whether they are still running or lie ahead.
func TestLaterShowInheritsNoEvents(t *testing.T) {
	began := time.Now().Add(-10 * time.Minute)
	for name, c := range map[string]struct {
		previous, first frameTime
		restarted       bool // the API knows of previous only what is in the store
		want            []string
	}{
		"another run":                  {frameTime{"r1", time.Minute, began.Add(time.Minute)}, frameTime{"r2", 0, time.Now()}, false, nil},
		"timestamps that go on":        {frameTime{"", time.Minute, began.Add(time.Minute)}, frameTime{"", 10 * time.Minute, time.Now()}, false, nil},
		"the same run after an outage": {frameTime{"r1", time.Minute, began.Add(time.Minute)}, frameTime{"r1", 10 * time.Minute, time.Now()}, false, []string{"running", "planned"}},
		"a takeover":                   {frameTime{"r1", 10 * time.Minute, time.Now()}, frameTime{"r2", 0, time.Now()}, false, []string{"planned"}},

		"another run after a restart":                 {frameTime{"r1", time.Minute, began.Add(time.Minute)}, frameTime{"r2", 0, time.Now()}, true, nil},
		"another show without a run after a restart":  {frameTime{"", time.Minute, began.Add(time.Minute)}, frameTime{"", 0, time.Now()}, true, nil},
		"the same run after a long outage of the API": {frameTime{"r1", time.Minute, began.Add(time.Minute)}, frameTime{"r1", 10 * time.Minute, time.Now()}, true, []string{"running", "planned"}},
		"a takeover during a restart":                 {frameTime{"r1", 10 * time.Minute, time.Now()}, frameTime{"r2", 0, time.Now()}, true, []string{"planned"}},
		"the same run after a restart":                {frameTime{"", 10 * time.Minute, time.Now()}, frameTime{"", 10 * time.Minute, time.Now()}, true, []string{"running", "planned"}},
		"new timestamps after a restart":              {frameTime{"", 10 * time.Minute, time.Now()}, frameTime{"", 0, time.Now()}, true, []string{"planned"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			table := s.store.TimedEvents()
			for i, id := range []string{"running", "planned"} {
				at := time.Duration(i) * 30 * time.Minute
				e := events.Event{ID: id, Type: "test", Run: c.previous.run, Duration: time.Hour}
				must(t, table.Add(t.Context(), began, store.TimedEvent{Event: e, Stream: s.stream.ID, Time: at, Due: began.Add(at)}, 10))
			}
			if c.restarted {
				must(t, table.NoteAired(t.Context(), s.stream.ID, c.previous.run, c.previous.arrived))
				c.previous = frameTime{}
			}
			must(t, newFeed(Config{Store: s.store}, nil, s.stream).carryOver(t.Context(), c.first, c.previous))
			kept, err := table.After(t.Context(), s.stream.ID, c.first.run, 0)
			must(t, err)
			if !slices.EqualFunc(kept, c.want, func(e store.TimedEvent, id string) bool { return e.ID == id }) {
				t.Errorf("the run has %+v, want %q", kept, c.want)
			}
		})
	}
}
