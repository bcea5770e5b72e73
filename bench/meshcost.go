package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/moqmesh/moqmesh/bench/internal/tree"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Bill is the sum of the prices of the links that carry each broadcast of a mesh.
type Bill struct {
	Paid     int `json:"paid"`
	Shortest int `json:"shortest_paths"` // if each relay took its own cheapest route
	Cheapest int `json:"cheapest_tree"`
}

// The mesh whose bill is measured.
const (
	regions, regionSize = 3, 3
	broadcasts          = 12
	audienceSize        = 4 // relays with a viewer, for each broadcast
	// joinPause is the time between two viewers of a broadcast.
	joinPause = 500 * time.Millisecond
)

// regionPrices links every two relays: at 1 within a region, at 10, 20 or 25 between regions.
func regionPrices() tree.Prices {
	between := [regions][regions]int{{1, 10, 25}, {10, 1, 20}, {25, 20, 1}}
	prices := make(tree.Prices, regions*regionSize)
	for i := range prices {
		for j := range prices {
			prices[i] = append(prices[i], between[i/regionSize][j/regionSize])
		}
		prices[i][i] = 0
	}
	return prices
}

// measureBill lets viewers join one after the other, waits for settle, and reads the routes that they are told.
func measureBill(n *network, r Relay, settle time.Duration, seed uint64) (bill Bill, err error) {
	prices := regionPrices()
	origins, err := startRegions(n, r, prices)
	if err != nil {
		return bill, err
	}
	random := rand.New(rand.NewPCG(seed, 0))
	casts := make([][]int, broadcasts) // the publisher's relay, then those of the viewers
	for i := range casts {
		casts[i] = random.Perm(len(prices))[:1+audienceSize]
		n.run(func(ctx context.Context) error { return publishAt(ctx, n.members[casts[i][0]], fmt.Sprint(i)) })
	}
	if err := timing.Sleep(n.ctx, 3*time.Second); err != nil { // links come up, and routes spread
		return bill, err
	}
	for turn := 1; turn <= audienceSize; turn++ {
		for i, cast := range casts {
			n.run(func(ctx context.Context) error { return keepReading(ctx, origins[cast[turn]], fmt.Sprint(i)) })
		}
		if err := timing.Sleep(n.ctx, joinPause); err != nil {
			return bill, err
		}
	}
	if err := timing.Sleep(n.ctx, settle); err != nil {
		return bill, err
	}
	for i, cast := range casts {
		var routes [][]int
		for _, at := range cast[1:] {
			route, err := relaysOf(origins[at], fmt.Sprint(i), len(prices))
			if err != nil || route[0] != cast[0] || route[len(route)-1] != at {
				return bill, errors.Join(err, fmt.Errorf("no route from relay %d to %d, found %v", cast[0], at, route))
			}
			routes = append(routes, route)
		}
		bill.Paid += prices.Of(routes)
		bill.Shortest += prices.ShortestPaths(cast[0], cast[1:])
		bill.Cheapest += prices.Cheapest(cast)
	}
	return bill, nil
}

// startRegions starts the relays, each with a viewer's session, and returns the origins of those.
func startRegions(n *network, r Relay, prices tree.Prices) (origins []*moq.Origin, err error) {
	for i := range prices {
		m, err := n.add(fmt.Sprint("relay", i), r)
		if err != nil {
			return nil, err
		}
		for j, peer := range n.members[:i] {
			m.peers = append(m.peers, priced(peer.url("moqt"), prices[i][j]))
		}
		if err := n.start(m); err != nil {
			return nil, err
		}
		cfg := client.Config{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(1<<20)), Role: lite.RoleSubscriber}
		cfg.Dial.TLS = &tls.Config{InsecureSkipVerify: true}
		n.run(func(ctx context.Context) error { return client.Run(ctx, m.url("moqt"), cfg, nil) })
		origins = append(origins, cfg.Origin)
	}
	return origins, nil
}

func publishAt(ctx context.Context, m *member, name string) error {
	p, err := client.Publish(ctx, m.url("moqt"), name, &client.Options{TLS: &tls.Config{InsecureSkipVerify: true}})
	if err != nil {
		return err
	}
	defer p.Close()
	return synthetic.Publish(ctx, p.Broadcast(), synthetic.Config{Rate: 5, FrameSize: 100, GroupSize: 5})
}

// keepReading is a viewer that looks at nothing.
func keepReading(ctx context.Context, o *moq.Origin, name string) error {
	for f := (&client.Follower{Origin: o, Name: name}); ; {
		if _, _, _, err := f.Find(ctx); err != nil {
			return err
		}
		for _, err := range f.Frames(ctx, synthetic.Track, moq.SubscribeOptions{}) {
			if err != nil && !client.Temporary(err) {
				return err
			}
		}
		if err := f.Pause(ctx); err != nil {
			return err
		}
	}
}

// relaysOf returns the indexes of the relays on the route that a viewer is told, the publisher's first.
func relaysOf(o *moq.Origin, name string, relays int) (route []int, err error) {
	for _, c := range o.Explain(name) {
		for _, hop := range c.Hops {
			if hop >= firstHopID && hop < firstHopID+uint64(relays) {
				route = append(route, int(hop-firstHopID))
			}
		}
	}
	if len(route) == 0 {
		return nil, fmt.Errorf("broadcast %s is announced without the hop ids of relays, or not at all", name)
	}
	return route, nil
}
