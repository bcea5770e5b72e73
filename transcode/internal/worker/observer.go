package worker

import (
	"crypto/rand"
	"math"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/observe"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
)

// strain is what the encoders of one broadcast have reported in a sample.
type strain struct {
	dropped     int64
	paused      time.Duration // for which any of them owed a packet, in waits of at least [evidence.JitterBuffer]
	pausedUntil time.Time     // the end of what has been counted
}

// efforts adds up the reports of all encoders.
type efforts struct {
	mu     sync.Mutex
	byPath map[string]strain // nil = nobody takes them
	cpu    time.Duration     // in all
	since  time.Time         // when byPath was begun
}

func (all *efforts) add(now time.Time, path string, e encode.Effort) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byPath == nil {
		return
	}
	all.cpu += e.CPU
	s, known := all.byPath[path]
	if !known {
		s.pausedUntil = all.since
	}
	s.dropped += e.Dropped
	if !e.OwesSince.IsZero() && now.Sub(e.OwesSince) >= evidence.JitterBuffer && now.After(s.pausedUntil) {
		s.paused += min(now.Sub(e.OwesSince), now.Sub(s.pausedUntil))
		s.pausedUntil = now
	}
	all.byPath[path] = s
}

// take returns the broadcasts that have had an encoder since the last call, and the CPU time of all encoders so far.
func (all *efforts) take(now time.Time) (byPath map[string]strain, cpu time.Duration) {
	all.mu.Lock()
	defer all.mu.Unlock()
	byPath = all.byPath
	all.byPath, all.since = make(map[string]strain), now
	return byPath, all.cpu
}

// Observer makes a series of evidence for each broadcast that a worker encodes. Its ffmpeg processes count as a part of the
// worker: their CPU time is in [evidence.Load.Busy], and one that hangs is in the [evidence.Load.PausedMs] of its broadcast.
// One goroutine uses it.
type Observer struct {
	efforts *efforts
	inputs  *observe.Broadcasts
	ids     map[string]string // of the series that are open, by the id of their input's
	cpus    *proc.CPUs
	load    admission.Load
}

// Observe begins to measure. Call it at most once.
func (w *Worker) Observe() *Observer {
	o := &Observer{
		efforts: &w.efforts, inputs: observe.WatchBroadcasts(w.cfg.Origin, evidence.Transcoder),
		ids: make(map[string]string), cpus: proc.FindCPUs(),
	}
	w.efforts.take(time.Now())
	o.busy(0)
	return o
}

// Take returns what has been measured since the last call.
func (o *Observer) Take(now time.Time, load evidence.Load) []evidence.Series {
	return o.complete(now, o.inputs.Take(now, load))
}

// Stop ends all series, and returns their last parts.
func (o *Observer) Stop(now time.Time, load evidence.Load) []evidence.Series {
	return o.complete(now, o.inputs.Stop(now, load))
}

// complete adds the encoders' reports to the series of their inputs. It leaves out what is read only for thumbnails.
func (o *Observer) complete(now time.Time, inputs []evidence.Series) (all []evidence.Series) {
	strains, cpu := o.efforts.take(now)
	busy := o.busy(cpu)
	for _, s := range inputs {
		input := s.ID
		strain, encoded := strains[s.Path]
		switch _, open := o.ids[input]; {
		case encoded && !open:
			o.ids[input] = rand.Text()
		case !encoded && open:
			s.Samples, s.Ended = nil, true
		case !encoded:
			continue
		}
		s.ID = o.ids[input]
		if s.Ended {
			delete(o.ids, input)
		}
		for i := range s.Samples {
			sample := &s.Samples[i]
			sample.DroppedGroups, sample.Busy = strain.dropped, max(sample.Busy, busy)
			sample.PausedMs = max(sample.PausedMs, strain.paused.Milliseconds())
		}
		all = append(all, s)
	}
	return all
}

// busy returns the share of the CPUs that this process and its encoders have used since the last call.
func (o *Observer) busy(encoders time.Duration) float64 {
	u := observe.ReadUsage(o.cpus)
	busy, _ := o.load.Observe(admission.Usage{At: u.At, CPUs: u.CPUs, Used: u.Used + encoders, Idle: u.Idle})
	return math.Round(busy*100) / 100
}
