package meter

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// beater sends the heartbeats for one API, with a goroutine and a connection of its own.
type beater struct {
	api      int // index in orders
	to       *controlapi.Client
	builder  beatBuilder
	compat   compat
	watch    *watcher
	orders   *orders
	prober   *prober
	failures *tasklog.Log
	usual    time.Duration // interval requested by the API
}

// beatTime limits the exchange of one heartbeat.
const beatTime = period

// run sends heartbeats until ctx ends.
func (b *beater) run(ctx context.Context) error {
	defer func() {
		if service.Restarting(ctx) {
			b.announceRestart(ctx)
		}
	}()
	failures := 0
	for {
		wait, err := b.once(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		b.failures.Note(noHeartbeat, b.to.Base.String(), err)
		if failures++; err != nil {
			wait = min(tasklog.RetryAfter(failures), max(b.usual, period)) // longer intervals would look like silence
		} else {
			failures = 0
		}
		if err := timing.Sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// once sends a heartbeat and takes the orders from the reply. wait is the time until the next one.
func (b *beater) once(ctx context.Context) (wait time.Duration, err error) {
	o, err := b.watch.latest(ctx)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	beat := b.builder.beat(began, o, b.orders.done(b.api))
	beat.RoundTrips = b.prober.results(b.api)
	beat.Restarting = service.RestartIsNear() // asked after the observation, which may show the relay's exit
	reply, err := b.exchange(ctx, beat)
	if err != nil {
		b.builder.reset()
		b.orders.lost(b.api)
		return 0, err
	}
	b.builder.acknowledged(reply)
	b.prober.want(time.Now(), b.api, reply.Probe)
	b.failures.Note("files of an API are ignored", b.to.Base.String(), b.orders.take(b.api, beat, reply))
	b.failures.Note("the API warns", b.to.Base.String(), warning(reply))
	b.usual = nextBeat(reply)
	return b.usual - time.Since(began), nil
}

// farewellTime limits the last heartbeat, for which a restart waits.
const farewellTime = 500 * time.Millisecond

// announceRestart sends a last heartbeat, so that the API does not take the silence that follows for the loss of the relay.
func (b *beater) announceRestart(ctx context.Context) {
	o := b.watch.newest.Load()
	if o == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), farewellTime)
	defer cancel()
	beat := b.builder.beat(time.Now(), *o, b.orders.done(b.api))
	beat.Restarting = true
	_, err := b.exchange(ctx, beat)
	b.failures.Note(noHeartbeat, b.to.Base.String(), err)
}

func (b *beater) exchange(ctx context.Context, beat heartbeat.Beat) (r heartbeat.Reply, err error) {
	for {
		body, err := b.compat.encode(time.Now(), beat)
		if err != nil {
			return r, fmt.Errorf("encode heartbeat: %w", err)
		}
		answer, err := b.to.Post(ctx, "/v1/fleet/heartbeat", body, beatTime)
		if b.compat.refuses(time.Now(), err) {
			continue
		}
		if err != nil {
			return r, err
		}
		return heartbeat.DecodeReply(bytes.NewReader(answer))
	}
}

func warning(r heartbeat.Reply) error {
	if r.Warning == "" {
		return nil
	}
	return errors.New(cut(r.Warning, 200))
}

// nextBeat returns the interval that the API requests, within limits.
func nextBeat(r heartbeat.Reply) time.Duration {
	if !(r.NextS > 0 && r.NextS < 1e6) {
		return period
	}
	return min(max(time.Duration(r.NextS*float64(time.Second)), period/4), time.Minute)
}

// compat holds the fields that an older API does not know. It rejects a heartbeat with such a field, so they are left
// out.
type compat struct {
	unknown map[string]bool // by name
	since   time.Time       // when the first one was rejected
}

// again is when these fields are tried again: the API may have been upgraded.
const again = time.Hour

// maxUnknown is more than the number of fields in a heartbeat.
const maxUnknown = 64

func (o *compat) encode(now time.Time, b heartbeat.Beat) ([]byte, error) {
	body, err := json.Marshal(b)
	if now.Sub(o.since) >= again {
		*o = compat{}
	}
	if err != nil || len(o.unknown) == 0 {
		return body, err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(body, &fields); err != nil {
		return nil, err
	}
	maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool { return o.unknown[name] })
	return json.Marshal(fields)
}

// refuses reports whether a heartbeat was rejected because of a field that can still be left out.
func (o *compat) refuses(now time.Time, err error) bool {
	var answer controlapi.Problem
	if !errors.As(err, &answer) || answer.Status != http.StatusBadRequest {
		return false
	}
	name := heartbeat.Unknown(answer.Detail)
	if name == "" || o.unknown[name] || len(o.unknown) >= maxUnknown {
		return false
	}
	if o.unknown == nil {
		*o = compat{unknown: make(map[string]bool), since: now}
	}
	o.unknown[name] = true
	return true
}
