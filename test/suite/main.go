// Command suite runs the tests of some suites, after installing and building what each needs. The Makefile calls it.
//
//	suite [-pkg PATTERNS] [-run REGEXP] [-count N] [-v] NAME...
//
// NAME is a suite or a tier; without one, it lists them. It prints the output of failed tests, what was skipped, and after
// several suites a table of results and times. It exits with status 1 if a test failed or none passed.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// options narrow a run, or change how it is done.
type options struct {
	packages []string // patterns as for "go test"; none = all
	run      string   // as for "go test -run"
	count    uint     // how often each test runs; 0 = as the suite says
	verbose  bool
}

func main() {
	var o options
	flag.Func("pkg", "run only these packages", func(list string) error { o.packages = strings.Fields(list); return nil })
	flag.StringVar(&o.run, "run", "", "run only the tests that match")
	flag.UintVar(&o.count, "count", 0, "run each test this often, and take no result from Go's cache")
	flag.BoolVar(&o.verbose, "v", false, "print the output of every test")
	flag.Parse()
	if flag.NArg() == 0 {
		fmt.Printf("Name a suite, as in \"make suite S=up\":\n%s\n", listing())
	} else if err := runAll(flag.Args(), o); err != nil {
		fmt.Fprintln(os.Stderr, "suite:", err)
		os.Exit(1)
	}
}

// suiteLimit is how long a suite may take on two slow cores with warm caches.
const suiteLimit = 10 * time.Minute

// runAll runs the named suites one after the other. A failure does not keep later ones from running.
func runAll(names []string, o options) error {
	chosen, err := named(names)
	if err != nil {
		return err
	}
	files, err := readGoFiles(testtool.Root())
	if err != nil {
		return err
	}
	selected, err := newSelection(files, o.packages, o.run)
	if err != nil {
		return err
	}
	if err := selected.checkReach(chosen, files); err != nil {
		return err
	}
	var rows, failed []string
	var passed tally
	for _, s := range chosen {
		calls, err := s.plan(files, selected)
		if err != nil {
			return err
		}
		if len(calls) == 0 {
			continue
		}
		if len(chosen) > 1 {
			fmt.Printf("\n== %s\n", s.name)
		}
		result := "ok"
		done, err := s.run(calls, o)
		passed = tally{passed.all + done.passed.all, passed.subtests + done.passed.subtests}
		if err != nil {
			result, failed = "FAILED: "+err.Error(), append(failed, s.name+": "+err.Error())
		} else if done.took > suiteLimit && s.tier != long {
			result = "ok, but split it if it takes this long with warm caches"
		}
		rows = append(rows, fmt.Sprintf("%-14s %5.0f s  %s", s.name, done.took.Seconds(), result))
	}
	fmt.Printf("\n%s\n", strings.Join(rows, "\n"))
	switch {
	case len(failed) > 0:
		return errors.New(strings.Join(failed, "; "))
	case passed.all == 0:
		return errors.New("every test was skipped")
	case selected.subtests && passed.subtests == 0:
		return errors.New("RUN names subtests, but none ran")
	}
	return nil
}

// named returns the suites with these names, and all of the tiers with these names.
func named(names []string) (chosen []suite, err error) {
	for _, name := range names {
		before := len(chosen)
		for _, s := range suites {
			if name == s.name || name == string(s.tier) {
				chosen = append(chosen, s)
			}
		}
		if len(chosen) == before {
			return nil, fmt.Errorf("there is no suite %q; want one of:\n%s", name, listing())
		}
	}
	return chosen, nil
}

func listing() string {
	var lines []string
	for _, s := range suites {
		lines = append(lines, fmt.Sprintf("  %-14s %s", s.name, s.about))
	}
	return strings.Join(lines, "\n")
}
