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
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// evidenceTimeout bounds a request for evidence, and an upload.
	evidenceTimeout = 10 * time.Second
	// lastEvidenceTimeout is how long an agent that stops waits for its relay, and then for the APIs.
	lastEvidenceTimeout = time.Second
	// olderRelayWait is how long it takes until a relay without evidence is asked again. It may have been upgraded.
	olderRelayWait = 30 * time.Second
	// fetchAgainAfter is the least time between requests that bring nothing.
	fetchAgainAfter = 500 * time.Millisecond
	// quietFetches is how many of them fail before that is logged. By then the watcher has noticed a relay that is down.
	quietFetches = 10
	// maxBatchBytes is above a full batch, whose series have the few samples that a relay takes without being asked.
	maxBatchBytes = 8 << 20
)

// evidenceCarrier takes the series that the relay measures to one of the APIs, which share their store.
type evidenceCarrier struct {
	relay    *controlapi.Client // for its admin port
	watch    *watcher
	to       []*controlapi.Client
	path     string
	failures *tasklog.Log

	queue      evidenceQueue
	queued     chan struct{} // has a token when the queue may have grown
	relayAhead atomic.Int64  // the relay's clock less ours, in milliseconds
	received   uint64        // the number of the last batch; owned by whoever fetches
	next       int           // index in to of the API to try first; owned by whoever uploads
}

func newEvidenceCarrier(node string, c clients, watch *watcher) (*evidenceCarrier, error) {
	adminURL, err := url.Parse(c.adminURL)
	if err != nil {
		return nil, errors.New("admin.url: not a URL")
	}
	return &evidenceCarrier{
		relay: &controlapi.Client{Base: adminURL, CurrentKey: c.adminKey, Transport: c.transport, MaxAnswer: maxBatchBytes},
		watch: watch, to: c.apis(), path: apitypes.EvidencePath + "?node=" + url.QueryEscape(node),
		failures: watch.failures, queued: make(chan struct{}, 1),
	}, nil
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
	const failure = "no evidence from the relay"
	for failed := 0; ctx.Err() == nil; {
		asked := time.Now()
		series, err := c.fetch(ctx, false)
		switch {
		case err == nil:
			failed = 0
			c.failures.Note(failure, c.watch.relay.URL, nil)
		case hasStatus(err, http.StatusNotFound):
			failed = 0
			c.failures.Note(failure, c.watch.relay.URL, nil)
			_ = timing.Sleep(ctx, olderRelayWait)
		default:
			failed++
			if seen := c.watch.newest.Load(); seen == nil || !seen.ok { // the watcher has logged that
				failed = 0
			}
			if failed > quietFetches {
				c.failures.Note(failure, c.watch.relay.URL, err)
			}
		}
		if series == 0 {
			_ = timing.Sleep(ctx, fetchAgainAfter-time.Since(asked))
		}
	}
}

// fetch queues the relay's next batch, and returns the number of its series.
func (c *evidenceCarrier) fetch(ctx context.Context, last bool) (series int, err error) {
	var batch evidence.Batch
	err = c.relay.PostJSON(ctx, evidence.BatchPath, evidence.BatchRequest{Received: c.received, Last: last}, &batch, evidenceTimeout)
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
		olderAPI := hasStatus(err, http.StatusNotFound) // up to 0.4.0 it lacks the call, which is no failure
		if olderAPI {
			err = nil
		}
		if ctx.Err() == nil {
			c.failures.Note("evidence not uploaded", c.path, err)
		}
		switch {
		case olderAPI, isRefusedForGood(err):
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
