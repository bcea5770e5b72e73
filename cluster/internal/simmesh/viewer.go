package simmesh

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Viewer is a client that watches one broadcast. It subscribes again whenever its subscription
// ends.
type Viewer struct {
	*member
	relay *Relay
	path  string
	ended atomic.Bool // its last subscription reached the end of the track

	catalogs atomic.Int64 // groups received on that track

	mu      sync.Mutex // guards what follows
	seen    map[groupID]*seen
	last    time.Time // when the last complete group arrived
	longest time.Duration
	resets  int
	running int // 1 while subscribed
}

// groupID identifies a group. Publishers write it into their frames.
type groupID struct{ publisher, sequence uint64 }

// seen is a group that has begun to arrive.
type seen struct {
	whole  bool
	at     time.Time   // when it was complete
	frames []time.Time // when each arrived
}

// Tally is what a viewer received from one publisher.
type Tally struct {
	First, Last uint64   // of the complete groups
	Whole       int      // complete groups
	Missing     []uint64 // between First and Last
	Cut         []uint64 // groups below Last that broke off
	Resets      int      // subscriptions that ended, whoever published
	Twice       int      // streams for groups that had already begun, whoever published; only valid if Resets is 0
	// Longest is the longest time without a complete group, whoever published.
	Longest time.Duration
}

// Subscribe has a client watch a broadcast at a relay, from the oldest group on. It waits for the
// broadcast to be announced.
func (m *Mesh) Subscribe(at, path string) *Viewer {
	m.t.Helper()
	v := &Viewer{relay: m.Relay(at), path: path, seen: make(map[groupID]*seen)}
	v.member = m.attach(v.relay, moq.NewOrigin(1<<50+uint64(m.clients), moq.NewCache(0)), lite.RoleSubscriber)
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { v.watch(ctx, &watching) })
	m.t.Cleanup(func() { cancel(); watching.Wait() })
	return v
}

// Via returns the relay from which the viewer's relay pulls; "" if that is a client.
func (v *Viewer) Via() string { return v.relay.Via(v.path) }

// Subscribed reports whether the viewer has a subscription.
func (v *Viewer) Subscribed() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.running > 0
}

// Ended reports whether the viewer has been told that the track is over.
func (v *Viewer) Ended() bool { return v.ended.Load() }

// watch subscribes again whenever a subscription ends.
func (v *Viewer) watch(ctx context.Context, reading *sync.WaitGroup) {
	w := v.origin.Watch(v.path, moq.Reader{})
	defer w.Close()
	for {
		if b, _, err := v.origin.Find(v.path, moq.Reader{}); err == nil {
			v.read(ctx, b, reading)
		}
		if _, err := w.Wait(ctx); err != nil {
			return
		}
	}
}

// read reads a broadcast until the subscription ends.
func (v *Viewer) read(ctx context.Context, b *moq.Broadcast, reading *sync.WaitGroup) {
	all := moq.SubscribeOptions{MaxAge: media.MaxAge, Start: moq.Start{Kind: moq.StartFresh}}
	s, err := b.Subscribe(moq.TrackKey{Name: trackName}, all, nil)
	if err != nil {
		return
	}
	defer s.Close()
	playing, stop := context.WithCancel(ctx)
	defer stop()
	reading.Go(func() { v.readCatalog(playing, b) })
	v.count(1, 0)
	defer v.count(-1, 0)
	for {
		r, ok, err := s.NextGroup(ctx)
		if !ok {
			if err != nil && ctx.Err() == nil {
				v.count(0, 1)
			}
			v.ended.Store(err == nil)
			return
		}
		reading.Go(func() { v.take(ctx, r) })
	}
}

// readCatalog stays subscribed to the catalog, as a player does.
func (v *Viewer) readCatalog(ctx context.Context, b *moq.Broadcast) {
	s, err := b.Subscribe(moq.TrackKey{Name: catalogName}, moq.SubscribeOptions{}, nil)
	if err != nil {
		return
	}
	defer s.Close()
	for {
		_, ok, err := s.NextGroup(ctx)
		if err != nil || !ok {
			return
		}
		v.catalogs.Add(1)
	}
}

func (v *Viewer) count(running, resets int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.running += running
	v.resets += resets
}

// take reads one group.
func (v *Viewer) take(ctx context.Context, r moq.GroupReader) {
	var id groupID
	for n := 0; ; n++ {
		f, ok, err := r.ReadFrame(ctx)
		switch {
		case err != nil:
			return
		case !ok:
			v.finish(id, n > 0 && n%frames == 0)
			return
		}
		publisher, _, _ := bytes.Cut(f.Payload, []byte("/"))
		id = groupID{number(publisher), r.Sequence()}
		if !bytes.Equal(bytes.TrimRight(f.Payload, "\x00"), payload(id.publisher, id.sequence, n)) {
			return
		}
		v.arrived(id, n)
	}
}

func number(b []byte) (n uint64) {
	for _, c := range b {
		n = 10*n + uint64(c-'0')
	}
	return n
}

func (v *Viewer) arrived(id groupID, frame int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.seen[id] == nil {
		v.seen[id] = new(seen)
	}
	if s := v.seen[id]; frame == len(s.frames) {
		s.frames = append(s.frames, time.Now())
	}
}

func (v *Viewer) finish(id groupID, whole bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	s := v.seen[id]
	if s == nil || !whole {
		return
	}
	s.whole, s.at = true, time.Now()
	if !v.last.IsZero() {
		v.longest = max(v.longest, s.at.Sub(v.last))
	}
	v.last = s.at
}

// Tally returns what was received from one publisher.
func (v *Viewer) Tally(p *Publisher) Tally {
	v.mu.Lock()
	defer v.mu.Unlock()
	t := Tally{Resets: v.resets, Longest: v.longest, First: 1 << 63}
	for id, s := range v.seen {
		if id.publisher == p.id && s.whole {
			t.Whole++
			t.First, t.Last = min(t.First, id.sequence), max(t.Last, id.sequence)
		}
	}
	for id, s := range v.seen {
		if id.publisher == p.id && !s.whole && id.sequence < t.Last {
			t.Cut = append(t.Cut, id.sequence)
		}
	}
	for n := t.First; n < t.Last; n++ {
		if s := v.seen[groupID{p.id, n}]; s == nil || !s.whole {
			t.Missing = append(t.Missing, n)
		}
	}
	t.Twice = int(v.served.Egress.Groups.Load()) - len(v.seen) - int(v.catalogs.Load())
	return t
}

// Since returns how many groups of a publisher were completed after a time.
func (v *Viewer) Since(p *Publisher, at time.Time) (n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for id, s := range v.seen {
		if id.publisher == p.id && s.whole && s.at.After(at) {
			n++
		}
	}
	return n
}
