package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/config"
)

// The paths of a load that has them.
const (
	pathRTT                             = 20 * time.Millisecond
	publisherMbps, viewerMbps, peerMbps = 20, 50, 1000
)

// Compared are the default loads of a comparison. The first is the real case: video from an uplink to viewers at home.
var Compared = slices.Concat([]Load{
	{Name: "hd-path", Rate: 30, FrameBytes: 25000, GroupFrames: 60, Viewers: 24, Paths: true},
	{Name: "hd-chain", Rate: 30, FrameBytes: 25000, GroupFrames: 60, Viewers: 24, Paths: true, Upstream: 2},
}, Shapes, linkLoads)

// objectLoads have a stream for each object. They are measured only on request, since they need MoQ Transport.
var objectLoads = []Load{
	{Name: "audio-objects", Rate: 50, FrameBytes: 240, GroupFrames: 50, Viewers: 50, ObjectStreams: true},
	{Name: "sd-objects", Rate: 30, FrameBytes: 4000, GroupFrames: 60, Viewers: 50, ObjectStreams: true},
}

// ComparedNamed picks from Compared and from the loads with a stream for each object.
func ComparedNamed(names []string) (picked []Load, err error) {
	all := slices.Concat(Compared, objectLoads)
	for _, name := range names {
		i := slices.IndexFunc(all, func(l Load) bool { return l.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown load %q, want hd-path, hd-chain, chat, audio, sd, hd, link-hd, link-hd-16, link-sd, link-small, link-hd-path, link-small-path, audio-objects or sd-objects", name)
		}
		picked = append(picked, all[i])
	}
	return picked, nil
}

// ours reports whether the relay is a build of moqmesh-relay.
func (r Relay) ours() bool { return strings.HasPrefix(r.Name, "moqmesh-relay") }

// stage is where a generator finds the relays.
type stage struct {
	publisher, viewers string // addresses to dial
	pid                int    // of the relay that serves the viewers
	ingestPID          int    // of the publishers' relay, if that is measured too
}

// withStage runs f with the paths and further relays that a load needs around r.
func (c *comparison) withStage(ctx context.Context, r *running, load Load, f func(context.Context, stage) error) (err error) {
	if !load.Paths && load.Broadcasts == 0 {
		return f(ctx, stage{publisher: r.addr, viewers: r.addr, pid: r.pid()})
	}
	ctx, stop := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	defer func() { stop(); err = errors.Join(err, g.Wait()) }()
	first, last := r, r
	if load.Upstream > 0 || load.Broadcasts > 0 {
		if first, last, err = c.startChain(ctx, g, r.Relay, max(load.Upstream, 1)+1, load.Paths); err != nil {
			return err
		}
	}
	if load.Broadcasts > 0 {
		return f(ctx, stage{publisher: first.addr, viewers: last.addr, pid: last.pid(), ingestPID: first.pid()})
	}
	s := stage{pid: last.pid()}
	if s.publisher, err = openAccess(ctx, g, "127.0.0.1", first.addr, shapeOf(publisherMbps, pathRTT)); err != nil {
		return err
	}
	if s.viewers, err = openAccess(ctx, g, "127.0.0.1", last.addr, shapeOf(viewerMbps, pathRTT)); err != nil {
		return err
	}
	return f(ctx, s)
}

// fanoutBehindPaths is Fanout with paths in its own process.
func fanoutBehindPaths(ctx context.Context, cfg FanoutConfig) (r *FanoutResult, err error) {
	ctx, stop := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	defer func() { stop(); err = errors.Join(err, g.Wait()) }()
	behind := func(relay string, mbps float64) (string, error) {
		u, err := url.Parse(relay)
		if err != nil || u.Scheme != "moqt" && u.Scheme != "https" || u.Port() == "" {
			return "", errors.New("paths need a URL with moqt:// or https:// and a port")
		}
		u.Host, err = openAccess(ctx, g, "", u.Host, shapeOf(mbps, pathRTT))
		return u.String(), err
	}
	far := cfg
	far.Load.Paths = false
	if far.Ingest, err = behind(cmp.Or(cfg.Ingest, cfg.URL), publisherMbps); err != nil {
		return nil, err
	}
	if far.URL, err = behind(cfg.URL, viewerMbps); err != nil {
		return nil, err
	}
	if r, err = Fanout(ctx, far); err == nil {
		r.URL, r.Ingest, r.Load = config.RedactURL(cfg.URL), config.RedactURL(cfg.Ingest), cfg.Load
	}
	return r, err
}

// startChain runs n relays until ctx ends. Each dials the one before it, over a path or directly.
func (c *comparison) startChain(ctx context.Context, g *errgroup.Group, r Relay, n int, paths bool) (first, last *running, err error) {
	dir, err := os.MkdirTemp("", "moqmesh-bench-")
	if err != nil {
		return nil, nil, err
	}
	g.Go(func() error { <-ctx.Done(); return os.RemoveAll(dir) })
	for i := range n {
		cluster := fmt.Sprintf("[connect]\ntls.insecure = true\n[cluster]\nid = %d\n", firstHopID+i)
		if r.ours() {
			cluster += fmt.Sprintf("internal_peers = [%q]\n", peerSource)
		}
		if last != nil {
			addr := last.addr
			if paths {
				if addr, err = openAccess(ctx, g, peerSource, addr, shapeOf(peerMbps, pathRTT)); err != nil {
					return nil, nil, err
				}
			}
			cluster += fmt.Sprintf("connect = [%q]\n", urlOf("moqt", addr))
		}
		link := r
		link.env = append(slices.Clip(r.env), dialFromPeerSource)
		link.Name, link.Config = fmt.Sprintf("%s-%d", r.Name, i+1), func(addr string) string { return r.Config(addr) + cluster }
		run, err := link.start(ctx, dir, c.cfg.RelayCPUs)
		if err != nil {
			return nil, nil, err
		}
		g.Go(func() error { <-ctx.Done(); run.stop(); return nil })
		if last = run; first == nil {
			first = run
		}
	}
	return first, last, nil
}
