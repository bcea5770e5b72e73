// Package verdict decides whether a build differs from a baseline by more than the noise of a benchmark.
//
// Both builds are measured in each round, so the ratio within a round is free of slow changes in the machine's speed.
// The change is the median of these ratios. The noise is the margin of a paired t-test on their logarithms, plus a
// tolerance.
package verdict

import (
	"math"
	"slices"
)

// MinRounds is the fewest rounds from which the noise is estimated.
const MinRounds = 3

// tolerance is the factor by which builds may differ in every round, as they do by the layout of their code.
const tolerance = 1.03

// maxMargin is the largest factor that scatter may hide in costs that are called the same.
const maxMargin = 1.5

// studentT holds the 99.5th percentiles of Student's t for MinRounds and more. The last serves for all that follow.
var studentT = []float64{9.925, 5.841, 4.604, 4.032, 3.707, 3.499, 3.355, 3.250, 3.169, 3.106, 3.055, 3.012, 2.977}

// Verdict says how a build compares with the baseline.
type Verdict string

// The verdicts, in the words of a report.
const (
	Same      Verdict = "same"
	Better    Verdict = "better"
	Worse     Verdict = "WORSE"
	Noisy     Verdict = "too noisy"
	Undecided Verdict = "too few rounds"
)

// Pair holds a cost in both builds. Costs are finite and not negative, and less is better.
type Pair struct{ Baseline, Current float64 }

// Result is the comparison of one cost.
type Result struct {
	Median Pair
	// Ratio is the median of the rounds' ratios of the current build to the baseline.
	Ratio float64
	// Noise is the largest Ratio that is not worse; 0 if the verdict is Undecided.
	Noise   float64
	Verdict Verdict
}

// Judge compares one or more rounds. resolution, which must be positive, is the least difference that means anything.
// Smaller costs count as that much, so that a cost of 0 has a ratio.
func Judge(rounds []Pair, resolution float64) Result {
	var baseline, current, logRatios []float64
	for _, round := range rounds {
		baseline = append(baseline, round.Baseline)
		current = append(current, round.Current)
		logRatios = append(logRatios, math.Log(max(round.Current, resolution)/max(round.Baseline, resolution)))
	}
	r := Result{Median: Pair{Median(baseline), Median(current)}, Ratio: math.Exp(Median(logRatios)), Verdict: Undecided}
	if len(rounds) < MinRounds {
		return r
	}
	t := studentT[min(len(rounds)-MinRounds, len(studentT)-1)]
	oneStep := 1 + resolution/max(r.Median.Baseline, resolution)
	margin := tolerance * math.Exp(t*standardError(logRatios))
	r.Noise = max(margin, oneStep)
	switch {
	case r.Ratio > r.Noise:
		r.Verdict = Worse
	case r.Ratio < 1/r.Noise:
		r.Verdict = Better
	case margin > maxMargin:
		r.Verdict = Noisy
	default:
		r.Verdict = Same
	}
	return r
}

// Median returns the median of one or more values.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func standardError(values []float64) float64 {
	n := float64(len(values))
	var mean, squares float64
	for _, v := range values {
		mean += v / n
	}
	for _, v := range values {
		squares += (v - mean) * (v - mean)
	}
	return math.Sqrt(squares / (n - 1) / n)
}
