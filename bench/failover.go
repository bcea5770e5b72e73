package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/launch"
)

// FailoverConfig says which faults to measure in which meshes.
type FailoverConfig struct {
	Meshes []Mesh
	// Scenarios are some of [Scenarios]; none = all.
	Scenarios []string
	// Tool is the path of moqmesh, which publishes.
	Tool string
	// Runs is how often each is measured, and AtOnce how many meshes run at the same time.
	Runs, AtOnce int
	// Watch is the least time for which a viewer is watched after a fault.
	Watch time.Duration
	// Progress gets a line for each run; nil = none.
	Progress io.Writer
}

// Check says what is wrong with the configuration.
func (c FailoverConfig) Check() error {
	switch {
	case len(c.Meshes) == 0:
		return errors.New("no mesh to measure")
	case c.Runs < 1 || c.Runs > 100:
		return fmt.Errorf("runs %d: want 1 to 100", c.Runs)
	case c.AtOnce < 1 || c.AtOnce > 64:
		return fmt.Errorf("%d at once: want 1 to 64", c.AtOnce)
	case c.Watch < 0 || c.Watch > time.Hour:
		return fmt.Errorf("time to watch %v: want 0 to 1h", c.Watch)
	}
	return checkScenarios(c.Scenarios)
}

func (c FailoverConfig) wants(scenario string) bool {
	return len(c.Scenarios) == 0 || slices.Contains(c.Scenarios, scenario)
}

// Failover breaks meshes of real processes, and reports what a viewer sees. Each run has a mesh of its own. After an
// error the report has the runs that succeeded.
func Failover(ctx context.Context, cfg FailoverConfig) (*FailoverReport, error) {
	if err := errors.Join(cfg.Check(), launch.ErrNoSignals); err != nil {
		return nil, err
	}
	report := &FailoverReport{Date: time.Now().UTC(), Machine: thisMachine(), Command: command(os.Args), AtOnce: cfg.AtOnce}
	for _, m := range cfg.Meshes {
		report.Meshes = append(report.Meshes, m.Name)
		for _, r := range []Relay{m.Relay, m.Below} {
			if r.Program != "" && !slices.ContainsFunc(report.Relays, func(a RelayAbout) bool { return a.Name == r.Name }) {
				report.Relays = append(report.Relays, r.about(ctx))
			}
		}
	}
	var (
		running errgroup.Group
		mu      sync.Mutex // guards report and failed
		failed  []error
	)
	running.SetLimit(cfg.AtOnce)
	jobs := cfg.jobs()
	for _, j := range jobs {
		running.Go(func() error {
			run := j.run(ctx, cfg)
			mu.Lock()
			defer mu.Unlock()
			if ctx.Err() != nil {
				return nil
			}
			if report.Runs = append(report.Runs, run); run.Error != "" {
				failed = append(failed, errors.New(run.String()))
			}
			if cfg.Progress != nil {
				fmt.Fprintf(cfg.Progress, "%d of %d: %s\n", len(report.Runs), len(jobs), run)
			}
			return nil
		})
	}
	_ = running.Wait() // errors are in the runs
	return report, errors.Join(append(failed, context.Cause(ctx))...)
}

// job is one run.
type job struct {
	mesh  Mesh
	fault *fault // nil = the bill is measured
	round int
}

// jobs are in rounds, so that a slow phase of the machine hits all cells alike.
func (c FailoverConfig) jobs() (jobs []job) {
	for round := range c.Runs {
		for i, f := range faults {
			for _, m := range c.Meshes {
				mixed := m.Below.Program != ""
				if c.wants(f.name) && !(mixed && f.below == "") && !(m.Protected && f.standby) {
					jobs = append(jobs, job{m, &faults[i], round})
				}
			}
		}
	}
	for round := range c.Runs { // last, since its nine relays would disturb others
		for _, m := range c.Meshes {
			if c.wants(CostScenario) && m.Below.Program == "" && !m.Protected {
				jobs = append(jobs, job{m, nil, round})
			}
		}
	}
	return jobs
}

func (j job) run(ctx context.Context, cfg FailoverConfig) FailoverRun {
	run := FailoverRun{Mesh: j.mesh.Name, Protected: j.mesh.Protected, Scenario: CostScenario}
	if j.fault != nil {
		run.Scenario = j.fault.name
	}
	if err := j.measure(ctx, cfg, &run); err != nil {
		run.Outcome, run.Bill, run.Error = nil, nil, err.Error()
	}
	return run
}

func (j job) measure(ctx context.Context, cfg FailoverConfig, run *FailoverRun) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	n, err := newNetwork(ctx)
	if err != nil {
		return err
	}
	defer n.close()
	if j.fault == nil {
		bill, err := measureBill(n, j.mesh.Relay, cfg.Watch, uint64(j.round))
		run.Bill = &bill
		return err
	}
	t := &trial{network: n, cfg: cfg, mesh: j.mesh, fault: *j.fault, seed: uint64(j.round)}
	phase := groupFrames * time.Second / frameRate * time.Duration(j.round) / time.Duration(cfg.Runs) // faults are spread over a group
	outcome, err := t.measure(phase)
	run.Outcome = &outcome
	return err
}
