package apilink

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/observe"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// maxWaitingSeries bounds the series that are kept while the API does not answer.
	maxWaitingSeries = 4000
	// seriesPerUpload keeps an upload to a few megabytes, even if each series has the most samples.
	seriesPerUpload = 200
	// lastUploadTimeout is how long a service that stops waits for the API to take the ends of its series.
	lastUploadTimeout = time.Second
)

// Observer measures the streams of a service. [observe.Broadcasts] is one.
type Observer interface {
	// Take returns what has been measured since the last call.
	Take(now time.Time, load evidence.Load) []evidence.Series
	// Stop ends all series, and returns their last parts.
	Stop(now time.Time, load evidence.Load) []evidence.Series
}

// uploadEvidence takes samples and uploads them until ctx ends, and then uploads the ends of all series.
func (l *Link) uploadEvidence(ctx context.Context) {
	if l.service.Observe == nil || !l.cfg.Enabled() {
		return
	}
	var (
		work sync.WaitGroup
		load observe.LoadMeter
	)
	observer, outbox := l.service.Observe(), evidence.NewOutbox(maxWaitingSeries)
	queue := func(take func(time.Time, evidence.Load) []evidence.Series) {
		now := time.Now()
		for _, s := range take(now, load.Take(now)) {
			outbox.Add(s)
		}
	}
	work.Go(func() { _ = load.Run(ctx) }) // it never fails
	upload := onDemand(ctx, &work, func() {
		l.note(ctx, "measurements of streams are not uploaded", l.flush(ctx, outbox))
	})
	var refused uint64
	for range timing.Ticks(ctx, evidence.Interval) {
		queue(observer.Take)
		upload()
		refused = l.noteRefused(ctx, refused, outbox.Refused())
	}
	queue(observer.Stop)
	work.Wait()
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastUploadTimeout)
	defer cancel()
	if err := l.flush(last, outbox); err != nil {
		l.service.Log.Info("the last measurements of streams are not uploaded", "err", err)
	}
}

// noteRefused logs for as long as the count of dropped samples grows. It returns the new count.
func (l *Link) noteRefused(ctx context.Context, before, now uint64) uint64 {
	var err error
	if now > before {
		err = fmt.Errorf("%d samples so far: %d series are already waiting for the control API", now, maxWaitingSeries)
	}
	l.note(ctx, "measurements of streams are dropped", err)
	return now
}

// flush uploads what is due. It puts back what the API may still take, and drops what that has found fault with.
func (l *Link) flush(ctx context.Context, outbox *evidence.Outbox) (failure error) {
	for {
		due := outbox.Take(time.Now())
		sent := 0
		for part := range slices.Chunk(due, seriesPerUpload) {
			report := &evidence.Report{At: time.Now().UnixMilli(), Series: part}
			if _, err := l.upload(ctx, apitypes.ServiceUpload{Evidence: report}); isInvalid(err) {
				failure = err
			} else if err != nil {
				outbox.Return(due[sent:])
				return err
			}
			sent += len(part)
		}
		if len(due) < evidence.MaxSeries {
			return failure
		}
	}
}

// isInvalid reports whether the API has refused an upload for its content.
func isInvalid(err error) bool {
	refusal, _ := errors.AsType[controlapi.Problem](err)
	return slices.Contains([]int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}, refusal.Status)
}
