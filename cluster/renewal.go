package cluster

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// renewEvery is the maximum interval between checks for changed credentials. The minimum is half of it, so that relays
// do not reconnect all at once.
const renewEvery = 30 * time.Second

// rollout is the time allowed for distributing a new common token: a peer that does not have it yet would treat us as a
// client.
const rollout = 10 * time.Minute

// credentials identify what a peer is shown; used for comparison only.
type credentials struct{ token, certificate string }

func (c *Cluster) credentials(e peers.Entry) credentials {
	shown := credentials{e.Token, c.cfg.Certificate()}
	if shown.token == "" {
		shown.token = c.cfg.Token()
	}
	return shown
}

func (l *link) scheduleRenewal() {
	l.renewal.Reset(time.Duration(float64(renewEvery) * (1 + l.c.cfg.random()) / 2))
}

// renew replaces a session whose credentials are outdated: the peer would end it when they expire.
func (l *link) renew(ctx context.Context) {
	l.scheduleRenewal()
	if l.live == nil || l.next != nil {
		return
	}
	now, shown := time.Now(), l.c.credentials(l.entry)
	switch {
	case shown == l.live.shown:
		l.outdated = time.Time{}
		return
	case l.outdated.IsZero():
		l.outdated = now
	}
	if shown.token != l.live.shown.token && now.Sub(l.outdated) < rollout {
		return
	}
	l.outdated = time.Time{}
	l.c.cfg.Log.Info("credentials changed; redialing", "peer", string(l.key))
	l.replace(ctx)
}
