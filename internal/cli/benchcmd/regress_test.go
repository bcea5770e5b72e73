package benchcmd

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/lab/verdict"
)

// costing returns a case that costs 100 in the folder "old", and misses its target in both builds.
func costing(current float64, err error) regressCase {
	return regressCase{name: "case", measure: func(_ regression, _ context.Context, folder string) ([]figure, error) {
		if folder == "old" {
			return []figure{{"cost", 100, 1, "7"}}, nil
		}
		return []figure{{"cost", current, 1, "7"}}, err
	}}
}

func TestRegressOutcome(t *testing.T) {
	same := costing(100, nil)
	absent := regressCase{name: "absent", programs: []string{"program"}}
	for name, c := range map[string]struct {
		cases  []regressCase
		prints string
		fails  bool
	}{
		"a missed target":   {[]regressCase{same}, "| case | cost | 100.00 | 100.00 | 7 | 1.00 | 1.03 | same |", false},
		"better":            {[]regressCase{costing(50, nil)}, "| better |", false},
		"worse":             {[]regressCase{costing(150, nil), same}, "| 100.00 | 150.00 | 7 | 1.50 | 1.03 | WORSE |", true},
		"a failure":         {[]regressCase{costing(0, errors.New("broken")), same}, "FAILED |\n| case | cost", true},
		"a missing program": {[]regressCase{absent, same}, "| absent | the baseline has no program |", false},
		"nothing compared":  {[]regressCase{absent}, "| not run |", true},
	} {
		var out strings.Builder
		r := regression{baseline: "old", current: "new", rounds: 4}
		err := r.run(t.Context(), c.cases, cli.Streams{Out: &out, Err: io.Discard})
		if (err != nil) != c.fails || !strings.Contains(out.String(), c.prints) {
			t.Errorf("%s: error %v, want failure %t and %q in\n%s", name, err, c.fails, c.prints, &out)
		}
	}
}

func TestRegressWarnsWithoutVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		costs []float64
		warns bool
	}{
		"steady":    {[]float64{100, 101, 99}, false},
		"scattered": {[]float64{50, 140, 300}, true},
		"one round": {[]float64{300}, true},
	} {
		s := series{figure: figure{name: "cost", resolution: 1}}
		for _, cost := range c.costs {
			s.rounds = append(s.rounds, verdict.Pair{Baseline: 100, Current: cost})
		}
		var report regressReport
		report.judge("case", s)
		if got := report.caveat(); strings.Contains(got, "without a verdict: 1.") != c.warns || report.err() != nil {
			t.Errorf("%s: caveat %q and error %v, want a warning %t and no error", name, got, report.err(), c.warns)
		}
	}
}

func TestRegressInterrupted(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	stopped := regressCase{name: "second", measure: func(regression, context.Context, string) ([]figure, error) {
		interrupt()
		return nil, errors.New("the log of a relay")
	}}
	var out strings.Builder
	r := regression{baseline: "old", current: "new", rounds: 3}
	err := r.run(ctx, []regressCase{costing(100, nil), stopped, costing(100, nil)}, cli.Streams{Out: &out, Err: io.Discard})
	const last = "| same |\n| second | interrupted | | | | | | not run |\n"
	if err == nil || strings.Contains(err.Error(), "log") || !strings.HasSuffix(out.String(), last) {
		t.Errorf("error %v, want an interruption, and %q at the end of\n%s", err, last, &out)
	}
}

func TestRegressTakesTurns(t *testing.T) {
	order := ""
	c := regressCase{measure: func(_ regression, _ context.Context, folder string) ([]figure, error) {
		order += folder
		return nil, nil
	}}
	_, err := regression{baseline: "A", current: "B", rounds: 3}.measure(t.Context(), c, io.Discard)
	if err != nil || order != "ABBAAB" {
		t.Errorf("measured %s: %v", order, err)
	}
}

func TestRegressUsage(t *testing.T) {
	for args, want := range map[string]string{"": "--baseline", "--baseline nowhere": "open nowhere", "--rounds 0": "--rounds", "--cases x": "fanout, link"} {
		err := benchRegress(t.Context(), strings.Fields(args), cli.Streams{})
		if !errors.As(err, new(*cli.UsageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want a usage error with %q", args, err, want)
		}
	}
}
