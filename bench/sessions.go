package bench

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// viewerCache bounds what one viewer holds, beyond the newest group.
const viewerCache = 4 << 20

// viewerHead is how much of each frame a viewer stores. Storing video costs the load generator more than
// sending it costs a relay.
const viewerHead = 512

// dialling bounds the dials that are under way at a time.
const dialling = 16

// dial opens one session, over the transport of the URL and no other. It declares no role,
// as players and moq-load do: a relay asks each of them what it publishes.
func dial(ctx context.Context, url string, trust transport.DialConfig, version string, origin *moq.Origin) (*client.Client, error) {
	offer, err := protocol.ParseVersions([]string{version})
	if err != nil {
		return nil, err
	}
	trust.WebSocketDelay = -1
	return client.Dial(ctx, url, client.Config{Dial: trust, Versions: offer, Origin: origin})
}

// dial opens one session; g runs it until it ends, which ends the measurement.
func (f *fanout) dial(ctx context.Context, g *errgroup.Group, url string, origin *moq.Origin) (*client.Client, error) {
	c, err := dial(ctx, url, f.cfg.Dial, f.cfg.Protocol, origin)
	if err != nil {
		return nil, err
	}
	g.Go(func() error {
		if err := c.Run(ctx); err != nil {
			return fmt.Errorf("session: %w", err)
		}
		return nil
	})
	return c, nil
}

// ingest is the URL of the publishers' relay.
func (f *fanout) ingest() string { return cmp.Or(f.cfg.Ingest, f.cfg.URL) }

// publish announces the broadcast and returns its track.
func (f *fanout) publish(ctx context.Context, g *errgroup.Group) (*moq.TrackWriter, error) {
	tracks, err := f.publishAt(ctx, g, f.ingest(), f.cfg.Path)
	if err != nil {
		return nil, err
	}
	return tracks[0], nil
}

// publishAt announces broadcasts in one session, and returns their tracks.
func (f *fanout) publishAt(ctx context.Context, g *errgroup.Group, url string, paths ...string) (tracks []*moq.TrackWriter, err error) {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	c, err := f.dial(ctx, g, url, origin)
	if err != nil {
		return nil, err
	}
	f.transport = c.Transport
	for _, path := range paths {
		b := moq.NewBroadcast(origin.Cache(), nil)
		track, err := newTrack(b)
		if err != nil {
			return nil, err
		}
		origin.Publish(path, b)
		tracks = append(tracks, track)
	}
	return tracks, nil
}

func (f *fanout) newPublisher(track *moq.TrackWriter, offset time.Duration) *publisher {
	return &publisher{load: f.cfg.Load, track: track, clock: f.clock, offset: offset, late: f.late, win: f.win}
}

// connect announces the broadcasts and brings the viewers up, spread over the ramp. It returns when all have
// found their broadcasts.
func (f *fanout) connect(ctx context.Context, g *errgroup.Group) ([]*publisher, error) {
	for range f.cfg.Load.subscriptions() {
		f.viewers = append(f.viewers, &viewer{load: f.cfg.Load, win: f.win, clock: f.clock, latency: f.latency, served: f.served.tick})
	}
	if f.cfg.Load.Broadcasts > 0 {
		return f.connectPairs(ctx, g)
	}
	track, err := f.publish(ctx, g)
	if err != nil {
		return nil, fmt.Errorf("publish: %w", err)
	}
	return []*publisher{f.newPublisher(track, 0)}, rampUp(ctx, len(f.viewers), f.cfg.Ramp, func(finding context.Context, i int) error {
		return f.view(ctx, finding, g, f.cfg.URL, []string{f.cfg.Path}, f.viewers[i:])
	})
}

// rampUp opens n sessions, spread over ramp, and returns the first error.
func rampUp(ctx context.Context, n int, ramp time.Duration, open func(ctx context.Context, i int) error) error {
	dials, ctx := errgroup.WithContext(ctx)
	dials.SetLimit(dialling)
	pace := time.NewTicker(max(ramp/time.Duration(n), time.Microsecond))
	defer pace.Stop()
	for i := range n {
		dials.Go(func() error { return open(ctx, i) })
		select {
		case <-pace.C:
		case <-ctx.Done():
		}
	}
	return dials.Wait()
}

// view opens a session in which viewers[i] watches paths[i]. finding bounds the way there.
func (f *fanout) view(ctx, finding context.Context, g *errgroup.Group, url string, paths []string, viewers []*viewer) error {
	finding, cancel := context.WithTimeout(finding, 30*time.Second)
	defer cancel()
	origin := moq.NewOrigin(session.RandomID(), moq.NewHeadCache(viewerCache*int64(len(paths)), viewerHead))
	if _, err := f.dial(ctx, g, url, origin); err != nil {
		return fmt.Errorf("connect viewers: %w", err)
	}
	for i, path := range paths {
		w := origin.Watch(path, moq.Reader{})
		ev, err := w.Wait(finding)
		w.Close()
		if err != nil {
			return fmt.Errorf("connect viewers: wait for the announcement of %s: %w", path, err)
		}
		g.Go(func() error {
			if err := viewers[i].run(ctx, ev.Broadcast); err != nil {
				return err
			}
			f.finished.tick()
			return nil
		})
	}
	return nil
}
