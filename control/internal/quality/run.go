package quality

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// batchRows, batchWeight and batchBytes bound a transaction, because seats wait for it: its rows, the series and samples that
	// it adds, and the text that it writes.
	batchRows   = 100
	batchWeight = 5000
	batchBytes  = 512 << 10
	// batchTime limits a transaction, with the wait for its turn.
	batchTime = 10 * time.Second

	// After its work the recorder rests restFactor times as long as that took, so it leaves the store and the CPU to others for
	// most of the time. minRest limits each lane to 500 rows a second: a larger crowd is saved less often.
	restFactor = 4
	minRest    = 200 * time.Millisecond
	maxRest    = 2 * time.Second

	// judgePeriod and sweepPeriod are how often the store is asked for due verdicts and for expired rows, once there are none.
	judgePeriod = 5 * time.Second
	sweepPeriod = time.Minute
)

// Run saves evidence, judges viewers and deletes what has expired, until ctx ends. While the store fails, evidence waits in memory.
func (r *Recorder) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		began := time.Now()
		rest := maxRest
		if err := r.work(ctx, began); err != nil {
			r.cfg.Log.Debug("evidence not saved yet", "err", err)
		} else {
			rest = min(max(restFactor*time.Since(began), minRest), maxRest)
		}
		_ = timing.Sleep(ctx, rest) // the loop looks at ctx
		r.awaitWork(ctx)
	}
	return context.Cause(ctx)
}

// awaitWork returns when there may be something to do.
func (r *Recorder) awaitWork(ctx context.Context) {
	if len(r.chores.stale) > 0 || !r.backlog.empty() {
		return
	}
	select {
	case <-r.backlog.added:
	case <-time.After(time.Until(r.chores.judgeAt)):
	case <-ctx.Done():
	}
}

// chores is the state of the work besides saving.
type chores struct {
	judgeAt, sweepAt time.Time
	stale            []string // streams that are yet to be swept
}

// work does a little of each kind of work that is due.
func (r *Recorder) work(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, batchTime)
	defer cancel()
	if _, err := r.saveSome(ctx, now); err != nil {
		return err
	}
	if err := r.trim(ctx, now); err != nil {
		return err
	}
	if !now.Before(r.chores.judgeAt) {
		more, err := r.judge(ctx, now)
		if !more || err != nil {
			r.chores.judgeAt = now.Add(judgePeriod)
		}
		if err != nil {
			return err
		}
	}
	return r.sweepSome(ctx, now)
}

// saveSome saves a batch of each lane, and reports whether there was any.
func (r *Recorder) saveSome(ctx context.Context, now time.Time) (found bool, err error) {
	for from := range lanes {
		batch := r.backlog.take(from, batchRows, batchWeight)
		if len(batch) == 0 {
			continue
		}
		found = true
		rest, err := r.save(ctx, now, batch)
		r.putBack(now, rest)
		if err != nil {
			return found, err
		}
	}
	return found, nil
}

// putBack queues a batch again. If it was saved after all, the rows ignore the samples that they have.
func (r *Recorder) putBack(now time.Time, batch []*update) {
	for _, u := range batch {
		for _, parts := range u.series {
			for _, part := range parts {
				r.queue(now, u.rowKey, part)
			}
		}
	}
}

// Flush saves all that waits without resting, as before the program ends.
func (r *Recorder) Flush(ctx context.Context, now time.Time) error {
	for {
		if found, err := r.saveSome(ctx, now); err != nil || !found {
			return err
		}
	}
}

// sweepSome deletes a batch of expired rows.
func (r *Recorder) sweepSome(ctx context.Context, now time.Time) (err error) {
	before := now.Add(-Keep)
	if len(r.chores.stale) == 0 && !now.Before(r.chores.sweepAt) {
		r.chores.sweepAt = now.Add(sweepPeriod)
		r.chores.stale, err = r.cfg.Store.StaleEvidence(ctx, before)
	}
	// The hours of all streams expire at the same moment, and each stream has only a few such rows.
	const streamsAtOnce = 10
	for range min(len(r.chores.stale), streamsAtOnce) {
		more, err := r.cfg.Store.Sweep(ctx, r.chores.stale[0], before, batchRows)
		if err != nil {
			return err
		}
		stream := r.chores.stale[0]
		r.chores.stale = r.chores.stale[1:]
		if more {
			r.chores.stale = append(r.chores.stale, stream)
			return nil
		}
	}
	return err
}
