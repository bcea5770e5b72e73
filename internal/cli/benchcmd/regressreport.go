package benchcmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/lab/verdict"
)

// regressReport collects the rows of a comparison with a release, and what makes the command fail.
type regressReport struct {
	rows     strings.Builder
	failures []error
	compared bool
	// undecided counts the figures that are too noisy, or have too few rounds.
	undecided int
}

func (r *regressReport) judge(name string, s series) {
	result := verdict.Judge(s.rounds, s.resolution)
	noise := ""
	if result.Verdict != verdict.Undecided {
		noise = fmt.Sprintf("%.2f", result.Noise)
	}
	fmt.Fprintf(&r.rows, "| %s | %s | %.2f | %.2f | %s | %.2f | %s | %s |\n",
		name, s.name, result.Median.Baseline, result.Median.Current, s.target, result.Ratio, noise, result.Verdict)
	r.compared = true
	if result.Verdict == verdict.Noisy || result.Verdict == verdict.Undecided {
		r.undecided++
	}
	if result.Verdict == verdict.Worse {
		r.failures = append(r.failures, fmt.Errorf("%s: %s: %.2f times the baseline", name, s.name, result.Ratio))
	}
}

func (r *regressReport) skip(name, why string) {
	fmt.Fprintf(&r.rows, "| %s | %s | | | | | | not run |\n", name, why)
}

func (r *regressReport) interrupt(name string) {
	r.skip(name, "interrupted")
	r.failures = append(r.failures, errors.New("interrupted before all cases had run"))
}

func (r *regressReport) fail(name string, err error) {
	fmt.Fprintf(&r.rows, "| %s | | | | | | | FAILED |\n", name)
	r.failures = append(r.failures, fmt.Errorf("%s: %s", name, err.Error())) // a wrapped error would set the exit status
}

func (r *regressReport) table() string {
	return "| case | figure | baseline | this build | target | ratio | noise | verdict |\n" +
		"|---|---|---|---|---|---|---|---|\n" + r.rows.String()
}

// caveat returns a paragraph that keeps a comparison without a verdict from being read as a pass; "" = none is needed.
func (r *regressReport) caveat() string {
	if r.undecided == 0 {
		return ""
	}
	return fmt.Sprintf("\nFigures without a verdict: %d. They may hide a regression, so repeat their cases on an idle machine "+
		"with more --rounds.\n", r.undecided)
}

func (r *regressReport) err() error {
	if !r.compared && len(r.failures) == 0 {
		return errors.New("nothing was compared: --baseline has the programs of no case")
	}
	return errors.Join(r.failures...)
}
