package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/lab/verdict"
	"github.com/moqmesh/moqmesh/internal/launch"
)

const benchRegressAbout = `Measures the programs beside this one and those of a release in turns, and prints the
medians. Exits with status 1 if a figure is worse by more than the noise, or if a case
fails. Targets are shown, not enforced. Needs taskset and nice, and ffmpeg for the archive.
docs/internals/benchmarking.md explains the figures.
`

// regression is a comparison of two builds.
type regression struct {
	// baseline and current are the folders of the builds' programs.
	baseline, current string
	// tool is this program, which generates the load for both builds.
	tool                 string
	serverCPUs, loadCPUs string
	rounds               int
	quick                bool
}

// regressCase is a benchmark that both builds run.
type regressCase struct {
	name     string
	programs []string
	// measure runs one round on the programs in a folder. It returns the same figures each time.
	measure func(r regression, ctx context.Context, folder string) ([]figure, error)
}

// figure is a measured cost: less is better.
type figure struct {
	name  string
	value float64
	// resolution is the least difference in value that means anything.
	resolution float64
	target     string
}

// series holds all rounds of a figure.
type series struct {
	figure
	rounds []verdict.Pair
}

// benchRegressMain is "moqmesh bench regress".
func benchRegressMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Report(std, "moqmesh bench regress", benchRegress(ctx, args, std))
}

func benchRegress(ctx context.Context, args []string, std cli.Streams) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	r := regression{tool: self, current: filepath.Dir(self)}
	var names []string
	f := cli.NewFlags("moqmesh bench regress", "", benchRegressAbout)
	f.StringVar(&r.baseline, "baseline", "", "`FOLDER` with the programs of a release, built with the same flags")
	f.Var(cli.ListFlag(&names, ","), "cases", "`NAMES` of cases, separated by commas (default "+caseNames()+")")
	f.IntVar(&r.rounds, "rounds", 5, fmt.Sprintf("`NUMBER` of rounds; a verdict needs %d", verdict.MinRounds))
	f.BoolVar(&r.quick, "quick", false, "use tiny loads, which only show that the cases run")
	f.StringVar(&r.serverCPUs, "server-cpus", "0", "`PROCESSORS` for the measured program, as taskset takes them")
	f.StringVar(&r.loadCPUs, "load-cpus", "1", "`PROCESSORS` for everything else")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	cases, err := casesNamed(names)
	switch {
	case err != nil:
		return f.UsageErrorf("--cases: %w", err)
	case r.rounds < 1:
		return f.UsageErrorf("--rounds: want 1 or more")
	case r.baseline == "":
		return f.UsageErrorf("--baseline: want the folder with the programs of a release")
	}
	if _, err := os.ReadDir(r.baseline); err != nil {
		return f.UsageErrorf("--baseline: %w", err)
	}
	r.baseline, err = filepath.Abs(r.baseline)
	if err != nil {
		return err
	}
	if err := launch.PinSelf(ctx, r.loadCPUs); err != nil {
		return err
	}
	return r.run(ctx, cases, std)
}

func caseNames() string {
	var names []string
	for _, c := range regressCases {
		names = append(names, c.name)
	}
	return strings.Join(names, ", ")
}

// casesNamed picks from regressCases; all of them for no names.
func casesNamed(names []string) (picked []regressCase, err error) {
	if len(names) == 0 {
		return regressCases, nil
	}
	for _, name := range names {
		i := slices.IndexFunc(regressCases, func(c regressCase) bool { return c.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown case %q, want one of %s", name, caseNames())
		}
		picked = append(picked, regressCases[i])
	}
	return picked, nil
}

// run measures the cases and prints the report. A case that fails does not stop the others.
func (r regression) run(ctx context.Context, cases []regressCase, std cli.Streams) error {
	var report regressReport
	for _, c := range cases {
		if program := c.missingFrom(r.baseline); program != "" {
			report.skip(c.name, "the baseline has no "+program)
			continue
		}
		all, err := r.measure(ctx, c, std.Err)
		if ctx.Err() != nil {
			report.interrupt(c.name)
			break
		}
		if err != nil {
			report.fail(c.name, err)
			continue
		}
		for _, s := range all {
			report.judge(c.name, s)
		}
	}
	_, err := fmt.Fprint(std.Out, report.table()+report.caveat())
	return errors.Join(report.err(), err)
}

// missingFrom returns a program that the case needs and a folder lacks; "" = none.
func (c regressCase) missingFrom(folder string) string {
	for _, program := range c.programs {
		if _, err := os.Stat(filepath.Join(folder, program)); errors.Is(err, os.ErrNotExist) {
			return program
		}
	}
	return ""
}

// measure runs all rounds of a case. The builds take turns at going first.
func (r regression) measure(ctx context.Context, c regressCase, progress io.Writer) (all []series, err error) {
	folders := [2]string{r.baseline, r.current}
	for round := range r.rounds {
		var figures [2][]figure
		for turn := range folders {
			build := (round + turn) % 2
			_, _ = fmt.Fprintf(progress, "%s, round %d of %d: %s\n", c.name, round+1, r.rounds, folders[build])
			figures[build], err = c.measure(r, ctx, folders[build])
			if err != nil {
				return nil, fmt.Errorf("%s: %w", folders[build], err)
			}
		}
		for i, baseline := range figures[0] {
			if round == 0 {
				all = append(all, series{figure: baseline})
			}
			pair := verdict.Pair{Baseline: baseline.value, Current: figures[1][i].value}
			all[i].rounds = append(all[i].rounds, pair)
			_, _ = fmt.Fprintf(progress, "  %s: %.2f, now %.2f\n", baseline.name, pair.Baseline, pair.Current)
		}
	}
	return all, nil
}
