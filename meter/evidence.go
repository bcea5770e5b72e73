package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/admin"
)

const (
	// evidenceTimeout bounds a request for evidence, and an upload.
	evidenceTimeout = 10 * time.Second
	// lastEvidenceTimeout is how long an agent that stops waits for its relay, and then for the APIs.
	lastEvidenceTimeout = time.Second
	// olderRelayWait is how long it takes until a relay without evidence is asked again. It may have been upgraded.
	olderRelayWait = 30 * time.Second
)

// evidenceCarrier takes the series that the relay measures to one of the APIs, which share their store.
type evidenceCarrier struct {
	relay    *admin.Client
	to       []*controlapi.Client
	path     string
	failures *tasklog.Log

	queue      evidenceQueue
	queued     chan struct{} // has a token when the queue may have grown
	relayAhead atomic.Int64  // the relay's clock less ours, in milliseconds
	received   uint64        // the number of the last batch; owned by whoever fetches
	next       int           // index in to of the API to try first; owned by whoever uploads
}

func newEvidenceCarrier(node string, c clients, failures *tasklog.Log) *evidenceCarrier {
	return &evidenceCarrier{
		relay: c.relay(), to: c.apis(), path: apitypes.EvidencePath + "?node=" + url.QueryEscape(node),
		failures: failures, queued: make(chan struct{}, 1),
	}
}

// run carries evidence until ctx ends, and then the rest.
func (c *evidenceCarrier) run(ctx context.Context) error {
	var uploading sync.WaitGroup
	uploading.Go(func() { c.keepUploading(ctx) })
	c.keepFetching(ctx)
	uploading.Wait()
	c.finish(context.WithoutCancel(ctx))
	return context.Cause(ctx)
}

func (c *evidenceCarrier) keepFetching(ctx context.Context) {
	for ctx.Err() == nil {
		_, err := c.fetch(ctx, false)
		// The watcher logs a relay that does not answer or refuses the key.
		_, unreachable := errors.AsType[*url.Error](err)
		switch {
		case errors.Is(err, admin.ErrUnknownCall):
			_ = timing.Sleep(ctx, olderRelayWait)
			continue
		case !unreachable && !errors.Is(err, admin.ErrKey) && ctx.Err() == nil:
			c.failures.Note("no evidence from the relay", c.relay.URL, err)
		}
		if err != nil {
			_ = timing.Sleep(ctx, period/4)
		}
	}
}

// fetch queues the relay's next batch, and returns the number of its series.
func (c *evidenceCarrier) fetch(ctx context.Context, last bool) (series int, err error) {
	ctx, cancel := context.WithTimeout(ctx, evidenceTimeout)
	defer cancel()
	batch, err := c.relay.Evidence(ctx, admin.EvidenceRequest{Received: c.received, Last: last})
	if err != nil {
		return 0, err
	}
	c.received = batch.Number
	c.relayAhead.Store(batch.At - time.Now().UnixMilli())
	c.queue.dropped.Add(batch.Dropped)
	if err := c.queue.add(batch.Series); err != nil {
		return 0, err
	}
	select {
	case c.queued <- struct{}{}:
	default:
	}
	return len(batch.Series), nil
}

func (c *evidenceCarrier) keepUploading(ctx context.Context) {
	for {
		select {
		case <-c.queued:
		case <-ctx.Done():
			return
		}
		for failed := 1; !c.uploadAll(ctx); failed++ {
			if timing.Sleep(ctx, tasklog.RetryAfter(failed)) != nil {
				return
			}
		}
	}
}

// uploadAll reports whether it has emptied the queue.
func (c *evidenceCarrier) uploadAll(ctx context.Context) bool {
	for part := c.queue.take(); part.len() > 0; part = c.queue.take() {
		err := c.upload(ctx, part.all())
		if ctx.Err() == nil && !hasStatus(err, http.StatusNotFound) { // an API up to 0.4.0 lacks the call
			c.failures.Note("evidence not uploaded", c.path, err)
		}
		switch {
		case isRefusedForGood(err), hasStatus(err, http.StatusNotFound):
			c.queue.dropped.Add(uint64(part.len()))
		case err != nil:
			c.queue.putBack(part)
			return false
		}
	}
	return true
}

// upload tries one API after the other, starting with the last that has responded. It returns status 404 only if all do.
func (c *evidenceCarrier) upload(ctx context.Context, series []json.RawMessage) (err error) {
	for range c.to {
		to := c.to[c.next]
		failure := c.post(ctx, to, series)
		if failure == nil || isRefusedForGood(failure) {
			return failure
		}
		if err == nil || !hasStatus(failure, http.StatusNotFound) {
			err = failure
		}
		c.next = (c.next + 1) % len(c.to)
	}
	return err
}

// post sends an evidence.Report.
func (c *evidenceCarrier) post(ctx context.Context, to *controlapi.Client, series []json.RawMessage) error {
	body, err := json.Marshal(struct {
		At     int64             `json:"at"`
		Series []json.RawMessage `json:"series"`
	}{time.Now().UnixMilli() + c.relayAhead.Load(), series})
	if err != nil {
		return fmt.Errorf("encode evidence: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, evidenceTimeout)
	defer cancel()
	if _, err := to.Ask(ctx, http.MethodPost, c.path, string(body), nil); err != nil {
		return fmt.Errorf("%s: %w", to.Base, err)
	}
	return nil
}

func isRefusedForGood(err error) bool {
	return hasStatus(err, http.StatusBadRequest) || hasStatus(err, http.StatusRequestEntityTooLarge) || hasStatus(err, http.StatusUnprocessableEntity)
}

func hasStatus(err error, status int) bool {
	refusal, ok := errors.AsType[controlapi.Problem](err)
	return ok && refusal.Status == status
}

// finish has the relay end its series, and uploads what is left.
func (c *evidenceCarrier) finish(ctx context.Context) {
	fetching, cancel := context.WithTimeout(ctx, lastEvidenceTimeout)
	defer cancel()
	for {
		if series, _ := c.fetch(fetching, true); series == 0 { // the relay may have stopped first
			break
		}
	}
	uploading, cancel := context.WithTimeout(ctx, lastEvidenceTimeout)
	defer cancel()
	if !c.uploadAll(uploading) {
		c.failures.Logger.Info("the agent stops with evidence that no API has taken")
	}
}
