package worker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

const (
	// admitPeriod is how often a job checks which of its renditions there is room for.
	admitPeriod = time.Second
	// holdDown is how long a broadcast that has lost a rendition takes no room from other accounts. Renditions differ in size,
	// so two accounts could otherwise evict each other every second.
	holdDown = time.Minute
	// preferredLines is the size of video that helps the most viewers if there is memory for only one.
	preferredLines = 360
)

// limit is a resource that renditions can lack.
type limit struct {
	resource, what, cure string // in alerts, and in the log
	size                 int64
	refused, evicted     *atomic.Int64
}

func (w *Worker) memoryLimit() limit {
	return limit{"memory", "memory", "give the worker more memory, or add a worker", w.cfg.Memory, &w.RenditionsRefused, &w.RenditionsEvicted}
}

func (w *Worker) pixelLimit() limit {
	return limit{"pixels", "capacity", "add a worker, or raise limits.megapixels", w.cfg.Pixels, &w.LoadsRefused, &w.LoadsEvicted}
}

// eviction is why a rendition ends when another needs its part of a limit.
type eviction struct{ limit }

func (e eviction) Error() string { return "evicted for lack of " + e.what }
func (eviction) Unwrap() error   { return moq.ErrEvicted }

// candidate is a planned rendition, which is listed if there is room for it.
type candidate struct {
	plan
	bytes     int64  // estimated at first; raised if its ffmpeg has used more
	pixelRate int64  // by the source's catalog at first; then by the frame rate that was measured
	lacks     *limit // what it is waiting for, once that has been counted; nil = nothing
}

// candidatesFor returns the candidates for a list of plans, the most useful first. Those that were planned before are kept.
func candidatesFor(plans []plan, before []*candidate) (all []*candidate) {
	for _, p := range plans {
		if i := slices.IndexFunc(before, func(c *candidate) bool { return c.same(p) }); i >= 0 {
			all = append(all, before[i])
			continue
		}
		all = append(all, &candidate{
			plan: p, bytes: ffmpeg.EstimateMemory(p.sourcePixels(), p.output), pixelRate: p.pixelRate(encode.StatedFrameRate(p.from)),
		})
	}
	slices.SortStableFunc(all, byUsefulness)
	return all
}

func byUsefulness(a, b *candidate) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.lines(), b.lines()))
}

func (p plan) sourcePixels() int {
	if !p.from.Video {
		return 0
	}
	return pixels(p.from)
}

func (p plan) pixelRate(frameRate float64) int64 {
	return ffmpeg.PixelRate(p.sourcePixels(), frameRate, p.output)
}

func (p plan) lines() int { return min(p.output.Width, p.output.Height) }

// rank orders audio before video, since HLS has no sound without it, and video by its distance from preferredLines.
func (p plan) rank() int {
	if !p.from.Video {
		return -1
	}
	return max(p.lines()-preferredLines, preferredLines-p.lines())
}

// launcher starts the renditions of one publisher of the source. It is called with job.mu held.
type launcher func(c *candidate, spare bool) (r *rendition, ok bool)

// newLauncher returns a launcher whose renditions run in a group until ctx ends, or they are stopped or evicted.
func (j *job) newLauncher(ctx context.Context, source *moq.Broadcast, running *sync.WaitGroup) launcher {
	memory := j.worker.memory
	return func(c *candidate, spare bool) (*rendition, bool) {
		ctx, cancel := context.WithCancelCause(ctx)
		reserved := &reservation{account: share.Account(j.path), bytes: c.bytes, spare: spare}
		reserved.heldDown = j.heldDownLocked()
		reserved.evict = func() { cancel(eviction{j.worker.memoryLimit()}) }
		if !memory.reserve(reserved) {
			cancel(nil)
			return nil, false
		}
		r := &rendition{job: j, plan: c.plan, candidate: c, reserved: reserved, preparing: true}
		r.evict = func() { cancel(eviction{j.worker.pixelLimit()}) }
		r.stop = func() {
			cancel(nil)
			memory.release(reserved)
		}
		r.measured = func(bytes int64) { memory.grow(reserved, j.noteMeasured(c, bytes)) }
		running.Go(func() {
			r.run(ctx, source)
			r.stop()
			j.remove(r, context.Cause(ctx))
		})
		return r, true
	}
}

// noteMeasured records what the ffmpeg of a candidate uses, and returns how much to reserve for it.
func (j *job) noteMeasured(c *candidate, bytes int64) int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	c.bytes = max(c.bytes, bytes)
	return c.bytes
}

// noteFrameRate records the frame rate that the source of a candidate was found to have.
func (j *job) noteFrameRate(c *candidate, frameRate float64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	c.pixelRate = c.plan.pixelRate(frameRate)
	j.noteLoadsLocked()
}

// noteLoadsLocked tells the offer how large its renditions are, since its price depends on whether all of them fit.
func (j *job) noteLoadsLocked() {
	if len(j.candidates) == 0 {
		return
	}
	largest := slices.MaxFunc(j.candidates, func(a, b *candidate) int { return cmp.Compare(a.pixelRate, b.pixelRate) }).pixelRate
	if j.largestLoad.Swap(largest) != largest {
		j.worker.Review()
	}
}

func (j *job) heldDownLocked() bool { return time.Since(j.evictedAt) < holdDown }

// loadLocked returns what the encoder of a candidate would count against the worker's pixels a second.
func (j *job) loadLocked(c *candidate) *load {
	return &load{account: share.Account(j.path), pixelRate: c.pixelRate, polite: j.heldDownLocked()}
}

// remove forgets a rendition that has ended. If it is still planned, a later call of admit starts it again.
func (j *job) remove(r *rendition, cause error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if e, evicted := errors.AsType[eviction](cause); evicted {
		j.evictedAt = time.Now()
		e.evicted.Add(1)
		j.noteShortage(e.limit)
		j.warnOfLimit("rendition evicted: "+e.what+" is short, and its account has the most", e.limit, r.plan)
	}
	j.renditions = slices.DeleteFunc(j.renditions, func(other *rendition) bool { return other == r })
	j.publishLocked()
}

func (j *job) admit(launch launcher) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.admitLocked(launch)
}

// admitLocked lists the candidates that there is room for. A shorter ladder is only logged and counted. A broadcast that is left
// without any video, or any audio, is a shortage.
func (j *job) admitLocked(launch launcher) {
	for _, c := range j.candidates {
		lacks := j.admitOneLocked(c, launch)
		if lacks != nil && c.lacks == nil {
			lacks.refused.Add(1)
			j.warnOfLimit("rendition left out: not enough "+lacks.what+" for its ffmpeg", *lacks, c.plan)
		}
		c.lacks = lacks
	}
	for _, c := range j.candidates {
		if c.lacks != nil && !j.hasKindLocked(c.plan) {
			j.noteShortage(*c.lacks)
		}
	}
}

// admitOneLocked starts the rendition of a candidate, and returns what it lacks; nil = nothing. It stops a rendition whose
// encoder could not start any more, so that players are not offered what they cannot get.
func (j *job) admitOneLocked(c *candidate, launch launcher) (lacks *limit) {
	at := slices.IndexFunc(j.renditions, func(r *rendition) bool { return r.plan.same(c.plan) })
	switch listed := at >= 0; {
	case listed && j.renditions[at].encoding:
		return nil
	case !j.worker.pixels.fits(j.loadLocked(c)):
		if listed {
			j.renditions[at].stop()
			j.renditions = slices.Delete(j.renditions, at, at+1)
		}
		return new(j.worker.pixelLimit())
	case listed:
		return nil
	}
	r, ok := launch(c, j.hasKindLocked(c.plan))
	if !ok {
		return new(j.worker.memoryLimit())
	}
	j.renditions = append(j.renditions, r)
	return nil
}

// hasKindLocked reports whether the job has a rendition of the same kind as a plan: video, or audio.
func (j *job) hasKindLocked(p plan) bool {
	return slices.ContainsFunc(j.renditions, func(r *rendition) bool { return r.plan.from.Video == p.from.Video })
}

func (j *job) noteShortage(l limit) {
	j.worker.cfg.Shortages.Note(time.Now(), l.resource, share.Account(j.path))
}

func (j *job) warnOfLimit(message string, l limit, p plan) {
	j.warn(message, "track", p.origin.Name, "scope", share.Account(j.path), "limit", l.size, "cure", l.cure)
}
