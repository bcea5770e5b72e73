package bench

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/moq/address"
)

// linkLoads carry many broadcasts over the link between two relays, with one viewer each.
var linkLoads = []Load{
	{Name: "link-hd", Rate: 30, FrameBytes: 25000, GroupFrames: 60, Viewers: 40, Broadcasts: 40},
	{Name: "link-hd-path", Rate: 30, FrameBytes: 25000, GroupFrames: 60, Viewers: 40, Broadcasts: 40, Paths: true},
	{Name: "link-hd-16", Rate: 30, FrameBytes: 25000, GroupFrames: 60, Viewers: 16, Broadcasts: 16}, // for slow cores
	{Name: "link-sd", Rate: 30, FrameBytes: 4000, GroupFrames: 60, Viewers: 40, Broadcasts: 40},
	{Name: "link-small", Rate: 2, FrameBytes: 300, GroupFrames: 2, Viewers: 40, Broadcasts: 2000},
	{Name: "link-small-path", Rate: 2, FrameBytes: 300, GroupFrames: 2, Viewers: 40, Broadcasts: 2000, Paths: true},
}

// subscriptions is how many times each frame number should be delivered.
func (l Load) subscriptions() int { return max(l.Viewers, l.Broadcasts) }

// connectPairs gives each viewer's session a publisher's session of its own, with an equal share of the broadcasts.
// The pairs are spread evenly over the time between two frames, since independent publishers do not send in step.
func (f *fanout) connectPairs(ctx context.Context, g *errgroup.Group) ([]*publisher, error) {
	load := f.cfg.Load
	names := make([]string, load.Broadcasts/load.Viewers)
	for i := range names {
		names[i] = strconv.Itoa(i)
	}
	var publishers []*publisher
	for pair := range load.Viewers {
		ingest, err := f.pairURL(f.ingest(), pair)
		if err != nil {
			return nil, err
		}
		tracks, err := f.publishAt(ctx, g, ingest, names...)
		if err != nil {
			return nil, fmt.Errorf("publish: %w", err)
		}
		for _, track := range tracks {
			publishers = append(publishers, f.newPublisher(track, load.due(1)*time.Duration(pair)/time.Duration(load.Viewers)))
		}
	}
	return publishers, rampUp(ctx, load.Viewers, f.cfg.Ramp, func(finding context.Context, pair int) error {
		relay, err := f.pairURL(f.cfg.URL, pair)
		if err != nil {
			return err
		}
		return f.view(ctx, finding, g, relay, names, f.viewers[pair*len(names):])
	})
}

// pairURL gives a pair a root of its own, so that it is not told about the broadcasts of the others.
func (f *fanout) pairURL(relay string, pair int) (string, error) {
	u, err := address.Parse(relay)
	if err != nil {
		return "", err
	}
	return u.JoinPath(f.cfg.Path, strconv.Itoa(pair)).String(), nil
}
