package meterbench

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

const (
	// openSessions is how many sessions a relay has at any time.
	openSessions = 100
	// sessionTime is how long a session lasts, which is the life of a token.
	sessionTime = 10 * time.Minute
	// sessionGap is the time between the starts of two sessions at a relay.
	sessionGap = sessionTime / openSessions

	beatInterval, openInterval = 2 * time.Second, 4 * time.Second
)

// session returns the record of a node's nth session, which receives 100 kB a second. Every stream is watched in
// every region.
func (f *Fleet) session(node, n int, started, now time.Time) sessionlog.Record {
	stream := f.streams[(node*openSessions+n)%len(f.streams)]
	seconds := now.Sub(started).Seconds()
	return sessionlog.Record{
		ID: fmt.Sprintf("3w5e11264s%d-%d", node, n), At: now.UTC(), Started: started.UTC(), DurationSeconds: seconds,
		Scope: stream.Scope, TokenID: tokenid.New(stream.ID, fmt.Sprintf("%08d%08d", node, n)),
		Subject: fmt.Sprintf("%016d", n), Kind: sessionlog.Viewer, Transport: "webtransport", Proto: "moq-lite-05",
		SentBytes: uint64(seconds * 100_000), ReceivedBytes: uint64(seconds * 1000), Metered: new(sessionlog.Metered),
	}
}

func (f *Fleet) upload(ctx context.Context, path string, node int, records any) error {
	return f.post(ctx, path, map[string]any{"node": f.nodes[node], "records": records}, nil)
}

// agent simulates the moqmesh-meter of one relay.
type agent struct {
	fleet *Fleet
	node  int
	began time.Time
}

// runAgent acts as a node's agent until ctx ends or a call fails.
func (f *Fleet) runAgent(ctx context.Context, node int) error {
	delay := openInterval * time.Duration(node*337%1000) / 1000 // in no order of regions
	if err := timing.Sleep(ctx, delay); err != nil {
		return err
	}
	a := agent{f, node, time.Now()}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return a.reportOpen(ctx) })
	g.Go(func() error { return a.reportEnded(ctx) })
	g.Go(func() error { return a.beat(ctx) })
	return g.Wait()
}

// oldest returns the number of the oldest open session.
func (a agent) oldest() int { return int(time.Since(a.began) / sessionGap) }

func (a agent) sessions(from, to int) (records []sessionlog.Record) {
	now := time.Now()
	for n := from; n < to; n++ {
		started := a.began.Add(time.Duration(n)*sessionGap - sessionTime)
		records = append(records, a.fleet.session(a.node, n, started, now))
	}
	return records
}

func (a agent) tokens(from, to int) (ids []string) {
	for _, r := range a.sessions(from, to) {
		ids = append(ids, r.TokenID)
	}
	return ids
}

func (a agent) reportOpen(ctx context.Context) error {
	for range timing.Ticks(ctx, openInterval) {
		oldest := a.oldest()
		var open []usagewire.OpenSession
		for _, r := range a.sessions(oldest, oldest+openSessions) {
			open = append(open, usagewire.OpenSessionOf(r, r.At))
		}
		if err := a.fleet.upload(ctx, "/v1/usage/running", a.node, open); err != nil {
			return err
		}
	}
	return nil
}

func (a agent) reportEnded(ctx context.Context) error {
	reported := 0
	for range timing.Ticks(ctx, beatInterval) {
		oldest := a.oldest()
		if oldest == reported {
			continue
		}
		if err := a.fleet.upload(ctx, "/v1/usage", a.node, a.sessions(reported, oldest)); err != nil {
			return err
		}
		reported = oldest
	}
	return nil
}

func (a agent) beat(ctx context.Context) error {
	b := heartbeat.Beat{
		Node: a.fleet.nodes[a.node], RelayOK: true, Sessions: openSessions, SendMbps: 80, CPU: new(0.25), Mem: new(0.25),
	}
	var first, end int // the API knows of the sessions in this range
	for range timing.Ticks(ctx, beatInterval) {
		oldest := a.oldest()
		b.Live = &heartbeat.Live{
			Base:    b.Seq,
			Added:   a.tokens(max(end, oldest), oldest+openSessions),
			Removed: a.tokens(first, min(end, oldest)),
		}
		b.Seq++
		first, end = oldest, oldest+openSessions
		var reply heartbeat.Reply
		if err := a.fleet.post(ctx, "/v1/fleet/heartbeat", b, &reply); err != nil {
			return err
		}
		if reply.Scope != nil {
			b.ScopeRev = reply.Scope.Rev
		}
		if reply.Routes != nil {
			b.RoutesRev = reply.Routes.Rev
		}
	}
	return nil
}
