package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
)

const (
	// liveAge is how old a picture may be that is still sent.
	liveAge = 2 * time.Second
	// liveGrace is how long late frames are waited for. Nothing is sent for so long.
	liveGrace = 2 * liveAge
	// keyFrame is how many times as large as the others the first frame of a group is.
	keyFrame = 4
)

// live is a stream with two viewers, one behind a bad path and a twin behind a clean one.
type live struct {
	cfg   PathConfig
	relay *url.URL
	load  Load // its FrameBytes are those of all frames but the first of a group
	win   window
	clock *clock // of stamps
	// proxies share the bad path. The first is the viewer's, the others are those of the downloads.
	proxies []*udpproxy.Proxy
}

// liveLoad is a stream of 30 frames a second in groups of 15.
func liveLoad(mbits float64) Load {
	const rate, group = 30, 15
	return Load{Rate: rate, GroupFrames: group, FrameBytes: int(bytesPerSecond(mbits) / rate * group / (group - 1 + keyFrame))}
}

// measure plays a stream over one path and fills in m.
func (p *paths) measure(ctx context.Context, m *PathMeasurement, shape netpath.Shape) error {
	load := liveLoad(m.Mbits)
	l := &live{
		cfg: p.cfg, relay: p.urls[m.relay], load: load, win: load.window(p.cfg.Warmup, p.cfg.Window), clock: newClock(),
	}
	ctx, stop := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	defer g.Wait() // what ended a session too early is play's error
	defer stop()
	return l.play(ctx, g, m, shape)
}

func (l *live) play(ctx context.Context, g *errgroup.Group, m *PathMeasurement, shape netpath.Shape) error {
	name := newPath()
	track, err := l.announce(ctx, g, name)
	if err != nil {
		return fmt.Errorf("publish: %w", err)
	}
	bad, err := startProxy(ctx, g, badPath(l.relay.Host, shape, m.seed))
	if err != nil {
		return err
	}
	clean, err := startProxy(ctx, g, udpproxy.Config{Server: l.relay.Host})
	if err != nil {
		return err
	}
	l.proxies = append(l.proxies, bad)
	if err := l.serveDownloads(ctx, g); err != nil {
		return fmt.Errorf("downloads: %w", err)
	}
	seen := [2]*reception{newReception(l), newReception(l)}
	for i, d := range []*udpproxy.Proxy{bad, clean} {
		if err := l.watch(ctx, g, d.Addr(), name, seen[i]); err != nil {
			return fmt.Errorf("view: %w", err)
		}
	}
	for _, d := range l.proxies[1:] {
		if err := download(ctx, g, d.Addr()); err != nil {
			return fmt.Errorf("download: %w", err)
		}
	}
	l.clock.begin()
	g.Go(func() error { return l.publish(ctx, track) })
	if err := l.observe(ctx, m); err != nil {
		return err
	}
	for _, s := range seen {
		if err := s.wait(ctx, l.load.due(l.win.end)+liveGrace-l.clock.now()); err != nil {
			return err
		}
	}
	m.judge(seen[0].frames(l.win), seen[1].frames(l.win))
	return nil
}

// dial opens a session with the relay, which is found at addr.
func (l *live) dial(ctx context.Context, g *errgroup.Group, addr string, origin *moq.Origin) error {
	at := *l.relay
	at.Host = addr
	trust := transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true, ServerName: l.relay.Hostname()}}
	c, err := dial(ctx, at.String(), trust, l.cfg.Protocol, origin)
	if err != nil {
		return err
	}
	g.Go(func() error {
		err := c.Run(ctx)
		if ctx.Err() == nil {
			return fmt.Errorf("session: %w", cmp.Or(err, errors.New("the relay ended it")))
		}
		return nil
	})
	return nil
}

// announce publishes the broadcast, over no bad path.
func (l *live) announce(ctx context.Context, g *errgroup.Group, name string) (*moq.TrackWriter, error) {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	if err := l.dial(ctx, g, l.relay.Host, origin); err != nil {
		return nil, err
	}
	b := moq.NewBroadcast(origin.Cache(), nil)
	track, err := b.Create(trackName, moq.TrackInfo{Priority: 128, MaxAge: liveAge, Timescale: 1_000_000})
	if err != nil {
		return nil, err
	}
	origin.Publish(name, b)
	return track, nil
}

// publish writes all frames when they are due. Each says when it was written.
func (l *live) publish(ctx context.Context, track *moq.TrackWriter) error {
	p := publisher{load: l.load, track: track}
	var group *moq.GroupWriter
	for n := range l.win.end {
		due := l.load.due(n)
		if err := l.clock.until(ctx, due); err != nil {
			return err
		}
		size := l.load.FrameBytes
		if n%uint64(l.load.GroupFrames) == 0 {
			size *= keyFrame
		}
		frame := make([]byte, size)
		stamp{number: n, due: l.clock.now()}.put(frame)
		var err error
		if group, err = p.write(group, n, moq.Frame{Timestamp: uint64(due.Microseconds()), Payload: frame}); err != nil {
			return fmt.Errorf("write frame %d: %w", n, err)
		}
	}
	track.Finish()
	return nil
}

// watch brings a viewer to the relay at addr and sets it to work.
func (l *live) watch(ctx context.Context, g *errgroup.Group, addr, name string, s *reception) error {
	finding, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(viewerCache))
	w := origin.Watch(name, moq.Reader{})
	defer w.Close()
	if err := l.dial(ctx, g, addr, origin); err != nil {
		return err
	}
	ev, err := w.Wait(finding)
	if err != nil {
		return fmt.Errorf("wait for the announcement of %s: %w", name, err)
	}
	sub, err := ev.Broadcast.Subscribe(moq.TrackKey{Name: trackName}, moq.SubscribeOptions{Priority: 128, MaxAge: liveAge}, nil)
	if err != nil {
		return err
	}
	g.Go(func() error {
		defer close(s.donec)
		defer sub.Close()
		return s.read(ctx, sub)
	})
	return nil
}

// reception is what a viewer saw.
type reception struct {
	clock *clock
	took  []atomic.Int64 // nanoseconds of each frame, by its number; 0 = it never came
	donec chan struct{}  // closed when the stream is over
}

func newReception(l *live) *reception {
	return &reception{clock: l.clock, took: make([]atomic.Int64, l.win.end), donec: make(chan struct{})}
}

// read takes groups side by side until the subscription or ctx ends.
func (s *reception) read(ctx context.Context, sub *moq.Subscription) error {
	var groups sync.WaitGroup
	defer groups.Wait()
	for {
		g, ok, err := sub.NextGroup(ctx)
		if err != nil || !ok {
			return err
		}
		groups.Go(func() {
			for {
				f, ok, err := g.ReadFrame(ctx)
				if err != nil || !ok { // at its end, or too old
					return
				}
				s.frame(f.Payload)
			}
		})
	}
}

// frame notes a frame that is whole.
func (s *reception) frame(payload []byte) {
	if len(payload) < stampBytes {
		return
	}
	if at := readStamp(payload); at.number < uint64(len(s.took)) {
		s.took[at.number].Store(int64(max(s.clock.now()-at.due, 1)))
	}
}

// wait returns when the viewer has seen the end, or when that takes too long.
func (s *reception) wait(ctx context.Context, most time.Duration) error {
	late := time.NewTimer(most)
	defer late.Stop()
	select {
	case <-s.donec:
	case <-late.C:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// frames is how long each frame of the window took. Those that never came took longest.
func (s *reception) frames(w window) (all []time.Duration) {
	for i := w.first; i < w.end; i++ {
		all = append(all, cmp.Or(time.Duration(s.took[i].Load()), longest))
	}
	return all
}

// serveDownloads adds a proxy on the viewer's path for each greedy download.
func (l *live) serveDownloads(ctx context.Context, g *errgroup.Group) error {
	if l.cfg.Beside == 0 {
		return nil
	}
	addr, err := serveGreedy(ctx, g)
	if err != nil {
		return err
	}
	for range l.cfg.Beside {
		p, err := startProxy(ctx, g, udpproxy.Config{Server: addr.String(), Share: l.proxies[0]})
		if err != nil {
			return err
		}
		l.proxies = append(l.proxies, p)
	}
	return nil
}
