package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// visitTime bounds a session with a lost relay, including the dial. It leaves time for the announcements of a large
// mesh, and is over before the next sweep.
const visitTime = 25 * time.Second

// visitLost dials the lost relays that are due.
func (c *Cluster) visitLost(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.lost.Due(time.Now()) {
		if c.discoversLocked() && c.links[e.Key] == nil {
			c.running.Go(func() { c.visit(ctx, e) })
		}
	}
}

// visit opens a short session with a lost relay. If that is still in the mesh, its announcement arrives and gossip
// links to it as to any other. A visit is not a link: most lost relays are gone for good, and must not raise alerts.
func (c *Cluster) visit(ctx context.Context, e peers.Entry) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	end := time.AfterFunc(visitTime, func() { cancel(errReplaced) })
	defer end.Stop()
	token := c.cfg.Token()
	a := &attempt{cancel: cancel, bye: c.leaving, hold: c.hold, request: Request{
		URL: e.DialURL(token), Peer: e.Key, PeerID: e.ID, LinkCost: lite.Some(moq.MaxCost), OnGoaway: func(string) {},
	}}
	if declared := e.Declared(); declared.Set {
		a.request.Declare = lite.Some(declared.N)
	}
	err := a.serve(ctx, c.cfg.Dial, func(any) {})
	if !errors.Is(context.Cause(ctx), errReplaced) {
		c.cfg.Log.Debug("lost cluster peer is unreachable", "peer", string(e.Key),
			"err", redact(fmt.Sprint(err), token))
		return
	}
	// The session has lasted, so the relay has either announced itself or left the mesh.
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost.Remove(e.Key)
}
