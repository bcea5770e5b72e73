package bench

import (
	"maps"
	"slices"
)

// Agreement compares two generators on one relay: its CPU for each delivered frame, in
// microseconds, and the 99th percentile of the frames' latency, in milliseconds. The second
// generator counts that from when a frame was sent, ours from when it was due.
type Agreement struct {
	Relay      string    `json:"relay"`
	Scheme     string    `json:"scheme"`
	Load       Load      `json:"load"`
	Ours       []float64 `json:"fanout_us_per_frame"`
	OursP99    []float64 `json:"fanout_p99_ms,omitempty"`
	MoqLoad    []float64 `json:"moq_load_us_per_frame,omitempty"`
	MoqLoadP99 []float64 `json:"moq_load_p99_ms,omitempty"`
	// Deprecated: results of today have MoqLoad, and the same here.
	MoqBench []float64 `json:"moq_bench_us_per_frame,omitempty"`
}

// Ratio is the median of our CPU a frame over that of the second generator; 0 = unknown.
func (a Agreement) Ratio() float64 {
	theirs := spreadOf(a.theirs()).Median
	if theirs == 0 {
		return 0
	}
	return spreadOf(a.Ours).Median / theirs
}

// theirs is the second generator's CPU a frame, in results of any age.
func (a Agreement) theirs() []float64 {
	if len(a.MoqLoad) > 0 {
		return a.MoqLoad
	}
	return a.MoqBench
}

// agree compares the generators wherever both were used.
func (r *Report) agree() {
	for _, theirs := range r.cells() {
		ours := theirs
		ours.generator = ""
		for _, relay := range r.Relays {
			list := func(at cell, figure func(Measurement) float64) (all []float64) {
				byRound := r.values(relay.Name, at, figure)
				for _, round := range slices.Sorted(maps.Keys(byRound)) {
					all = append(all, byRound[round])
				}
				return all
			}
			ms := func(m Measurement) float64 { return p99(m) / 1000 }
			a := Agreement{
				Relay: relay.Name, Scheme: ours.scheme, Load: ours.load,
				Ours: list(ours, frameCPU), OursP99: list(ours, ms), MoqLoad: list(theirs, frameCPU), MoqLoadP99: list(theirs, ms),
			}
			if a.MoqBench = a.MoqLoad; theirs != ours && len(a.Ours) > 0 {
				r.Agreement = append(r.Agreement, a)
			}
		}
	}
}
