package client

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Publisher publishes one broadcast at its relays.
type Publisher struct {
	connection *connection
	broadcast  *moq.Broadcast
	began      time.Time // where timestamps are zero
	maxAge     time.Duration

	mu     sync.Mutex // guards tracks
	tracks map[string]*Track
}

// Publish connects to the relay at url and announces a broadcast there. It waits for the relay, and connects again when
// the session is lost, until ctx ends or [Publisher.Close] is called. A relay may refuse the token, or the name, only
// after Publish has returned; writes, Wanted and Close then fail with an error for which [Refused] is true.
func Publish(ctx context.Context, url, name string, opts *Options) (*Publisher, error) {
	name, err := wire.ParsePath(name)
	if err != nil {
		return nil, fmt.Errorf("name of the broadcast: %w", err)
	}
	if opts == nil {
		opts = new(Options)
	}
	ctx, u, err := stayConnected(ctx, url, Config{Role: lite.RolePublisher, RequiredPath: &name}, opts)
	if err != nil {
		return nil, err
	}
	p := &Publisher{connection: u, broadcast: moq.NewBroadcast(u.origin.Cache(), nil), began: time.Now(), tracks: make(map[string]*Track)}
	p.maxAge = opts.maxAge()
	if opts.Prepare != nil {
		if err := opts.Prepare(p.broadcast); err != nil {
			u.close()
			return nil, err
		}
	}
	u.origin.PublishAt(name, p.broadcast, opts.Cost)
	u.work.Go(func() { // further writes fail
		<-ctx.Done()
		p.broadcast.Close(context.Cause(ctx))
	})
	return p, nil
}

// Broadcast is what Publish has announced, for packages that fill tracks themselves. The caller ends those tracks.
func (p *Publisher) Broadcast() *moq.Broadcast { return p.broadcast }

// closeTimeout bounds how long a publisher that ends waits for what is still on its way.
const closeTimeout = time.Minute

// Close ends all tracks, waits up to a minute until everything that viewers have asked for is delivered, and disconnects.
// The error says what is missing.
func (p *Publisher) Close() error {
	p.mu.Lock()
	for _, t := range p.tracks {
		if t.err == nil {
			t.w.Finish()
		}
	}
	p.mu.Unlock()
	defer p.connection.close()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if _, err := p.connection.relays.Await(ctx); err != nil {
		return fmt.Errorf("no session to deliver the rest: %w", err)
	}
	return p.connection.relays.Shutdown(ctx)
}

// Track returns a track of the broadcast, and creates it on first use. Viewers that ask for it earlier are refused; see
// Prepare in [Options].
func (p *Publisher) Track(name string) *Track {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.tracks[name]
	if t == nil {
		t = &Track{began: p.began}
		t.w, t.err = p.broadcast.Create(name, moq.TrackInfo{Priority: 128, MaxAge: p.maxAge, Timescale: 1_000_000})
		p.tracks[name] = t
	}
	return t
}

// Track is a sequence of groups. Viewers join at the start of a group, and miss those that are older than
// [Options.MaxAge].
type Track struct {
	w     *moq.TrackWriter
	err   error // why there is none
	began time.Time

	mu   sync.Mutex // guards next
	next uint64     // number of the next group
}

// Wanted waits until somebody subscribes to the track. Use it to encode on demand.
func (t *Track) Wanted(ctx context.Context) error {
	if t.err != nil {
		return t.err
	}
	return t.w.Wanted(ctx)
}

// Write publishes a frame in a group of its own, as suits messages and sound.
func (t *Track) Write(frame []byte) (int, error) {
	g, err := t.Group()
	if err != nil {
		return 0, err
	}
	n, err := g.Write(frame)
	if end := g.Close(); err == nil {
		err = end
	}
	return n, err
}

// Group begins a group of several frames, such as a key frame and the pictures that need it. The caller closes it.
func (t *Track) Group() (*Group, error) {
	if t.err != nil {
		return nil, t.err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	w, err := t.w.Group(t.next)
	if err != nil {
		return nil, err
	}
	t.next++
	return &Group{w: w, began: t.began}, nil
}

// Group is a run of frames.
type Group struct {
	w     *moq.GroupWriter
	began time.Time
}

// Write publishes a frame. Its timestamp is the time since [Publish].
func (g *Group) Write(frame []byte) (int, error) {
	if err := g.w.WriteFrame(moq.Frame{Timestamp: uint64(time.Since(g.began).Microseconds()), Payload: frame}); err != nil {
		return 0, err
	}
	return len(frame), nil
}

// Close marks the group as complete.
func (g *Group) Close() error { return g.w.Close() }
