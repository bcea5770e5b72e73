package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// outcome is what a run of a suite has done.
type outcome struct {
	passed tally
	took   time.Duration // without the preparation
}

// run prepares the suite and makes its calls.
func (s suite) run(calls []call, o options) (outcome, error) {
	// A suite installs what it needs, and so has no excuse for skipping a test. The quick tests also run on other systems.
	strict := testtool.Strict() || s.mode != cached && os.Getenv("MOQMESH_STRICT") != "0"
	if strict && len(s.needs) > 0 {
		if err := prepare(testtool.Root(".ci/install"), s.needs); err != nil {
			return outcome{}, err
		}
	}
	if len(s.builds) > 0 {
		if err := prepare("make", append([]string{"--no-print-directory"}, s.builds...)); err != nil {
			return outcome{}, err
		}
	}
	began := time.Now()
	r := newReport(os.Stdout, o.verbose, strict)
	var errs error
	for _, c := range calls {
		cmd := s.command(c, o)
		if r.strict {
			cmd.Env = append(cmd.Env, "MOQMESH_STRICT=1")
		}
		errs = errors.Join(errs, r.follow(cmd))
	}
	return outcome{r.passed, time.Since(began)}, cmp.Or(r.summarize(), errs)
}

func prepare(program string, args []string) error {
	cmd := exec.Command(program, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(cmd.Args, " "), err)
	}
	return nil
}

// command returns the "go test" of a call. Vetting is left to "make lint".
func (s suite) command(c call, o options) *exec.Cmd {
	args := slices.Concat([]string{"test", "-json", "-vet=off", "-tags=" + strings.Join(s.mode.tags, ",")}, strings.Fields(s.mode.flags))
	if s.mode.short {
		args = append(args, "-short")
	}
	if o.count > 0 {
		args = append(args, fmt.Sprint("-count=", o.count))
	} else if s.mode == cached && os.Getenv("QUIC_GO_FAST_PATH") != "" { // quic-go reads it before Go's cache is watching
		args = append(args, "-count=1")
	}
	if o.run != "" {
		args = append(args, "-run="+o.run)
	}
	if len(c.skip) > 0 {
		args = append(args, "-skip=^("+strings.Join(c.skip, "|")+")$")
	}
	cmd := exec.Command("go", append(args, c.packages...)...)
	cmd.Env, cmd.Stderr = os.Environ(), os.Stderr
	for _, setting := range s.mode.env {
		cmd.Env = append(cmd.Env, os.ExpandEnv(setting))
	}
	return cmd
}

// follow runs a "go test -json", and adds what it prints to the report.
func (r *report) follow(cmd *exec.Cmd) error {
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := errors.Join(r.read(events), cmd.Wait()); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}
