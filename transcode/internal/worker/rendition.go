package worker

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
)

const (
	// The waits after failures in a row. A failure after maxRetry without one counts as the first.
	minRetry, maxRetry = 200 * time.Millisecond, 30 * time.Second
	// maxFailures in a row take a rendition out of the catalog, so that players choose another.
	maxFailures = 3
)

// rendition runs the encoder of one plan while it has subscribers.
type rendition struct {
	job       *job
	plan      plan
	candidate *candidate // that it was started for; its figures are guarded by job.mu
	reserved  *reservation
	evict     func()            // ends the rendition, since another account needs its pixels a second
	stop      func()            // ends the rendition, and frees its memory
	measured  func(bytes int64) // takes what its ffmpeg uses

	failures int // in a row
	failedAt time.Time

	// Guarded by job.mu:
	preparing bool   // the first attempt has not ended
	encoding  bool   // its encoder counts against the worker's capacity, or is about to
	track     *track // nil = it is not in the catalog
}

// track is a rendition in one format. Its name is never used again, so a group of it has the same bytes wherever it is cached.
type track struct {
	container.Track
	requested chan struct{} // closed once writer is set
	writer    *moq.TrackWriter
}

func (r *rendition) run(ctx context.Context, source *moq.Broadcast) {
	w := r.job.worker
	e := &encode.Encoder{Program: w.cfg.Program, Broadcast: source, From: r.plan.from, Output: r.plan.output, Measured: r.measured}
	e.Worked = func(effort encode.Effort) { w.efforts.add(time.Now(), r.job.path, effort) }
	e.Skipped = func() {
		w.Skipped.Add(1)
		r.job.warn("groups skipped: the encoder is too slow, or the source is late or damaged", "track", r.plan.origin.Name)
	}
	for err := error(nil); ctx.Err() == nil; r.pause(ctx, err) {
		if !errors.Is(err, encode.ErrFormatChanged) {
			if err = e.Prepare(ctx); err != nil {
				r.list(nil)
				continue
			}
			r.job.noteFrameRate(r.candidate, e.FrameRate())
		}
		t := &track{Track: e.Format, requested: make(chan struct{})}
		t.Name = r.plan.origin.Name + "." + strings.ToLower(rand.Text()[:8])
		r.list(t)
		if err = r.serve(ctx, e, t); err == nil {
			t.writer.Finish()
			<-ctx.Done()
		}
		if r.list(nil); t.writer != nil {
			t.writer.Abort(endReason(ctx))
		}
		if errors.Is(err, errNoRoom) { // the job starts it again when there is room
			return
		}
	}
}

// endReason is what the subscribers of a rendition are told when its track ends early.
func endReason(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), moq.ErrEvicted) {
		return moq.ErrEvicted
	}
	return moq.ErrClosed
}

// list puts a track into the catalog, or with nil takes the last one out.
func (r *rendition) list(t *track) {
	r.job.mu.Lock()
	defer r.job.mu.Unlock()
	r.track, r.preparing = t, false
	r.job.publishLocked()
}

// serve encodes whenever a track has subscribers. It returns nil at the end of the source's track.
func (r *rendition) serve(ctx context.Context, e *encode.Encoder, t *track) error {
	select {
	case <-t.requested:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	info := moq.TrackInfo{Priority: encode.Priority(t.Video), MaxAge: encode.MaxAge, Timescale: uint64(t.Parsed.Timescale)}
	if err := t.writer.SetInfo(info); err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := t.writer.Wanted(ctx); err != nil {
			return err
		}
		switch err := r.encodeWhileWanted(ctx, e, t.writer); {
		case errors.Is(err, errUnwanted):
		case err == nil, errors.Is(err, encode.ErrFormatChanged), errors.Is(err, errNoRoom), r.recentFailures()+1 >= maxFailures:
			return err
		default:
			r.pause(ctx, err)
		}
	}
	return context.Cause(ctx)
}

var errUnwanted = errors.New("no subscribers")

func (r *rendition) encodeWhileWanted(ctx context.Context, e *encode.Encoder, to *moq.TrackWriter) error {
	j, cfg := r.job, r.job.worker.cfg
	release, err := r.takeCapacity()
	if err != nil {
		return err
	}
	defer release()
	cfg.Log.Debug("encoder started", "broadcast", j.path, "track", r.plan.origin.Name)
	defer cfg.Meter(j.path, j.stream, r.plan.origin.Name)()
	defer to.Idle() // or the next subscriber would begin with an old group
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	watching.Go(func() {
		awaitIdle(ctx, cfg.Linger, func() bool { return subscribed(to) })
		stop(errUnwanted)
	})
	return e.Run(ctx, to)
}

// takeCapacity counts the encoder against the worker's limits until release is called, or returns errNoRoom.
func (r *rendition) takeCapacity() (release func(), err error) {
	j := r.job
	j.mu.Lock()
	l := j.loadLocked(r.candidate)
	j.mu.Unlock()
	l.evict = r.evict
	r.setEncoding(true)
	stop, err := j.worker.startEncoder(time.Now(), j.offer, l)
	if err != nil {
		r.setEncoding(false)
		return nil, err
	}
	return func() {
		stop()
		r.setEncoding(false)
	}, nil
}

func (r *rendition) setEncoding(encoding bool) {
	r.job.worker.memory.setWatched(r.reserved, encoding)
	r.job.mu.Lock()
	defer r.job.mu.Unlock()
	r.encoding = encoding
}

func (r *rendition) recentFailures() int {
	if time.Since(r.failedAt) > maxRetry {
		return 0
	}
	return r.failures
}

// pause waits after a failure, and then reports it. One that comes from the end of the broadcast is thus not reported.
func (r *rendition) pause(ctx context.Context, err error) {
	r.failures = r.recentFailures() + 1
	longest := maxRetry
	if errors.Is(err, encode.ErrSource) { // asking again costs little
		longest = time.Second
	}
	if timing.Sleep(ctx, backoff.After(r.failures, minRetry, longest)) == nil {
		r.failedAt = time.Now()
		r.job.worker.Failures.Add(1)
		r.job.warn("encoder failed; starting it again", "track", r.plan.origin.Name, "err", err)
	}
}
