package worker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

const (
	// admitPeriod is how often a job tries again to start the renditions that had no memory.
	admitPeriod = time.Second
	// holdDown is how long a broadcast that has lost a rendition takes no memory from other accounts. Renditions differ in size,
	// so two accounts could otherwise evict each other every second.
	holdDown = time.Minute
	// preferredLines is the size of video that helps the most viewers if there is memory for only one.
	preferredLines = 360

	cureMemory = "give the worker more memory, or add a worker"
)

// candidate is a planned rendition, which runs if there is memory for it.
type candidate struct {
	plan
	bytes   int64 // estimated at first; raised if its ffmpeg has used more
	refused bool  // it is waiting for memory, and that has been counted
}

// candidatesFor returns the candidates for a list of plans, the most useful first. Those that were planned before are kept.
func candidatesFor(plans []plan, before []*candidate) (all []*candidate) {
	for _, p := range plans {
		if i := slices.IndexFunc(before, func(c *candidate) bool { return c.same(p) }); i >= 0 {
			all = append(all, before[i])
			continue
		}
		sourcePixels := 0
		if p.from.Video {
			sourcePixels = pixels(p.from)
		}
		all = append(all, &candidate{plan: p, bytes: ffmpeg.EstimateMemory(sourcePixels, p.output)})
	}
	slices.SortStableFunc(all, byUsefulness)
	return all
}

func byUsefulness(a, b *candidate) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.lines(), b.lines()))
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
		reserved.heldDown = time.Since(j.evictedAt) < holdDown
		reserved.evict = func() { cancel(moq.ErrEvicted) }
		if !memory.reserve(reserved) {
			cancel(nil)
			return nil, false
		}
		r := &rendition{job: j, plan: c.plan, preparing: true}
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

// remove forgets a rendition that has ended. If it is still planned, a later call of admit starts it again.
func (j *job) remove(r *rendition, cause error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if errors.Is(cause, moq.ErrEvicted) {
		j.evictedAt = time.Now()
		j.worker.RenditionsEvicted.Add(1)
		j.noteShortage()
		j.warnOfMemory("rendition evicted: memory is short, and its account has the most", r.plan)
	}
	j.renditions = slices.DeleteFunc(j.renditions, func(other *rendition) bool { return other == r })
	j.publishLocked()
}

func (j *job) admit(launch launcher) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.admitLocked(launch)
}

// admitLocked starts the candidates that are not running, as far as there is memory. A shorter ladder is only logged and
// counted. A broadcast that is left without any video, or any audio, is a shortage.
func (j *job) admitLocked(launch launcher) {
	for _, c := range j.candidates {
		if slices.ContainsFunc(j.renditions, func(r *rendition) bool { return r.plan.same(c.plan) }) {
			continue
		}
		r, ok := launch(c, j.hasKindLocked(c.plan))
		if ok {
			j.renditions = append(j.renditions, r)
		} else if !c.refused {
			j.worker.RenditionsRefused.Add(1)
			j.warnOfMemory("rendition left out: not enough memory for its ffmpeg", c.plan)
		}
		c.refused = !ok
	}
	if slices.ContainsFunc(j.candidates, func(c *candidate) bool { return !j.hasKindLocked(c.plan) }) {
		j.noteShortage()
	}
}

// hasKindLocked reports whether the job has a rendition of the same kind as a plan: video, or audio.
func (j *job) hasKindLocked(p plan) bool {
	return slices.ContainsFunc(j.renditions, func(r *rendition) bool { return r.plan.from.Video == p.from.Video })
}

func (j *job) noteShortage() {
	j.worker.cfg.Shortages.Note(time.Now(), "memory", share.Account(j.path))
}

func (j *job) warnOfMemory(message string, p plan) {
	j.warn(message, "track", p.origin.Name, "scope", share.Account(j.path), "limit", j.worker.cfg.Memory, "cure", cureMemory)
}
