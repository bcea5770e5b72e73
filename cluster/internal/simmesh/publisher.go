package simmesh

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const (
	// Every is the time between two groups of a publisher.
	Every = 100 * time.Millisecond
	// frames is the number of frames in a group. They are spread over the time until the next
	// group.
	frames = 3
	// trackName is the track that publishers write and viewers read.
	trackName = "v"
	// catalogName is a track beside it that has a single group.
	catalogName = "catalog.json"
	// Tracks is the number of tracks that a [Viewer] subscribes to.
	Tracks = 2
)

// media allows groups to be delayed until a cut has been noticed.
var media = moq.TrackInfo{Priority: 9, MaxAge: 30 * time.Second, Timescale: 1000}

// Publisher is a client that publishes one broadcast.
type Publisher struct {
	*member
	m            *Mesh
	id           uint64
	stretch      int
	began        time.Time
	track        *moq.TrackWriter
	catalog      *moq.TrackWriter
	announcement *moq.Announcement
	stop         func() // and waits until no group is being written

	mu   sync.Mutex
	next uint64
}

// Publishing has options for a publisher.
type Publishing struct {
	ID        uint64 // its hop id; 0 = one of its own
	Anonymous bool   // it has no hop id
	Cost      uint64 // price as a standby
	Mute      bool   // it announces, but answers no requests
	Rate      int    // bit/s, by padding its frames; 0 = a few bytes each
	// Stretch makes groups last that many times as long, with as many more frames; 0 = 1.
	Stretch int
}

// silentSource never answers.
type silentSource struct{}

func (silentSource) Open(*moq.TrackWriter) {}

func (silentSource) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) (cancel func()) {
	return func() {}
}

// Publish has a client publish a broadcast at a relay, a group every 100 ms, starting with group 0.
func (m *Mesh) Publish(at, path string) *Publisher {
	m.t.Helper()
	return m.PublishAs(at, path, Publishing{})
}

// PublishAs is like Publish, with options.
func (m *Mesh) PublishAs(at, path string, as Publishing) *Publisher {
	m.t.Helper()
	switch {
	case as.Anonymous:
		as.ID = 0
	case as.ID == 0:
		as.ID = 1<<40 + uint64(m.clients)
	}
	p := &Publisher{m: m, id: as.ID, stretch: max(as.Stretch, 1), member: m.attach(m.Relay(at), moq.NewOrigin(as.ID, moq.NewCache(0)), lite.RolePublisher)}
	if as.Mute {
		p.announcement = p.origin.PublishAt(path, moq.NewBroadcast(p.origin.Cache(), silentSource{}), as.Cost)
		p.stop = func() {}
		return p
	}
	b := moq.NewBroadcast(p.origin.Cache(), nil)
	w, err := b.Create(trackName, media)
	if err != nil {
		m.t.Fatal(err)
	}
	p.catalog = m.addCatalog(b)
	p.announcement = p.origin.PublishAt(path, b, as.Cost)
	p.began, p.track = time.Now(), w
	ctx, cancel := context.WithCancel(context.Background())
	var writing sync.WaitGroup
	writing.Go(func() { p.write(ctx, w, make([]byte, as.Rate/8/int(frames*time.Second/Every))) })
	p.stop = func() { cancel(); writing.Wait() }
	m.t.Cleanup(p.stop)
	return p
}

// addCatalog gives a broadcast the catalog that viewers subscribe to.
func (m *Mesh) addCatalog(b *moq.Broadcast) *moq.TrackWriter {
	m.t.Helper()
	w, err := b.Create(catalogName, media)
	m.check(err)
	m.check(w.WriteGroup(0, moq.Frame{Payload: []byte("{}")}))
	return w
}

// Reconnect loses everything that the session still sends, and opens a new one with a relay, which
// can be the same.
func (p *Publisher) Reconnect(at string) {
	p.m.t.Helper()
	p.Crash()
	p.member = p.m.attach(p.m.Relay(at), p.origin, lite.RolePublisher)
}

// ID returns the publisher's hop id; 0 if it has none.
func (p *Publisher) ID() uint64 { return p.id }

// write publishes until ctx ends, and then completes the current group.
func (p *Publisher) write(ctx context.Context, w *moq.TrackWriter, padding []byte) {
	for n := uint64(0); ctx.Err() == nil; n++ {
		g, err := w.Group(n)
		if err != nil {
			return
		}
		p.mu.Lock()
		p.next = n + 1
		p.mu.Unlock()
		for i := range frames * p.stretch {
			at := uint64(p.due(n, i).Milliseconds())
			g.WriteFrame(moq.Frame{Timestamp: at, Payload: append(payload(p.id, n, i), padding...)})
			time.Sleep(Every / frames)
		}
		g.Close()
	}
}

// due returns the media time of a frame.
func (p *Publisher) due(group uint64, frame int) time.Duration {
	return time.Duration(int(group)*p.stretch)*Every + time.Duration(frame)*Every/frames
}

func payload(publisher, group uint64, frame int) []byte {
	return fmt.Appendf(nil, "%d/%d/%d", publisher, group, frame)
}

// Pause stops publishing and returns the number of groups. The broadcast remains.
func (p *Publisher) Pause() uint64 {
	p.stop()
	return p.Groups()
}

// Groups returns how many groups have begun.
func (p *Publisher) Groups() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.next
}

// SetCost changes the price of a standby.
func (p *Publisher) SetCost(cost uint64) { p.announcement.SetCost(cost) }

// Withdraw ends the announcement. Existing subscriptions continue.
func (p *Publisher) Withdraw() { p.announcement.Withdraw() }

// Leave ends the session; the relay is told.
func (p *Publisher) Leave() {
	p.stop()
	p.leave()
}

// Finish ends the tracks and then the session, as a program does that is stopped.
func (p *Publisher) Finish() {
	p.stop()
	p.track.Finish()
	p.catalog.Finish()
	time.Sleep(4 * p.m.latency)
	p.leave()
}

// Crash loses everything that it sends from now on, without notifying anybody.
func (p *Publisher) Crash() { p.socket.Cut() }
