package bench

import (
	"fmt"
	"math"
	"slices"
)

// Step is one run of a [Staircase].
type Step struct {
	Viewers   int     `json:"viewers"`
	Delivered float64 `json:"delivered_share"`
	P99       int64   `json:"p99_latency_us"`
	FrameCPU  float64 `json:"relay_cpu_us_per_frame"`
	// RelayCores and LoadCores are the CPU time that the relay and the load generator used.
	RelayCores float64 `json:"relay_cores"`
	LoadCores  float64 `json:"load_generator_cores"`
	// Error is why the run broke off, as when an overloaded relay loses sessions.
	Error string `json:"error,omitempty"`
}

func (s Step) lossless() bool { return s.Delivered == 1 }

// String is a line of progress.
func (s Step) String() string {
	if s.Error != "" {
		return fmt.Sprintf("%5d viewers: %s", s.Viewers, s.Error)
	}
	return fmt.Sprintf("%5d viewers: %7.3f %% delivered, p99 %v, relay %.2f cores, load %.2f cores",
		s.Viewers, 100*s.Delivered, micros(s.P99), s.RelayCores, s.LoadCores)
}

// Staircase is the search for one relay's capacity: more viewers after a run without loss, fewer after any other. Unlike a
// bisection, it recovers from a run that noise has spoilt.
type Staircase struct {
	Relay RelayAbout `json:"relay"`
	Steps []Step     `json:"steps"`
}

// The factor between runs starts at widestStep and shrinks with each change of direction. It grows again after
// farAfter runs in the same direction.
const (
	farAfter     = 4
	widestStep   = 2.0
	finestStep   = 1.05
	mostCapacity = 20_000 // viewers; each has a socket of its own
)

// next returns the viewers of the next run.
func (s Staircase) next(first int) int {
	if len(s.Steps) == 0 {
		return first
	}
	factor, same := widestStep, 1
	for i := 1; i < len(s.Steps); i++ {
		switch same++; {
		case s.Steps[i].lossless() != s.Steps[i-1].lossless():
			factor, same = max(math.Sqrt(factor), finestStep), 1
		case same >= farAfter:
			factor = min(factor*factor, widestStep)
		}
	}
	last := s.Steps[len(s.Steps)-1]
	if last.lossless() {
		return min(int(math.Ceil(float64(last.Viewers)*factor)), max(last.Viewers, mostCapacity))
	}
	return max(int(float64(last.Viewers)/factor), 1)
}

// settled returns the second half of the runs; the first approaches the limit.
func (s Staircase) settled() []Step { return s.Steps[len(s.Steps)/2:] }

// Viewers returns the viewers in the runs without loss, among the second half of all runs. Zero: there was none.
func (s Staircase) Viewers() Spread {
	var all []float64
	for _, step := range s.settled() {
		if step.lossless() {
			all = append(all, float64(step.Viewers))
		}
	}
	return spreadOf(all)
}

// What [Staircase.Limit] returns besides the limits of a [Saturation].
const (
	LimitUnknown = "not found yet" // all of the runs had losses, or none
	LimitErrors  = "failed runs"   // see [Step.Error]; the relay or the load generator may be the cause
)

// Limit says what caused most of the losses in the second half of the runs. With [LimitLoad], the relay may serve more.
func (s Staircase) Limit() string {
	lossy := slices.DeleteFunc(slices.Clone(s.settled()), Step.lossless)
	if len(lossy) == 0 || len(lossy) == len(s.settled()) {
		return LimitUnknown
	}
	var load, relay []float64
	for _, step := range lossy {
		if step.Error == "" {
			load, relay = append(load, step.LoadCores), append(relay, step.RelayCores)
		}
	}
	switch l, r := spreadOf(load).Median, spreadOf(relay).Median; {
	case 2*len(load) < len(lossy):
		return LimitErrors
	case l >= fullCore && l >= r:
		return LimitLoad
	case r >= fullCore:
		return LimitRelay
	}
	return LimitDelivery
}

// found reports whether the search has found a limit of the relay itself.
func (s Staircase) found() bool { return s.Limit() == LimitRelay || s.Limit() == LimitDelivery }
