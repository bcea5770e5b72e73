package main

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// module is the start of our import paths.
const module = "github.com/moqmesh/moqmesh/"

// selection is the packages and tests that were asked for. The zero value is all of them.
type selection struct {
	packages []string         // patterns, relative to the root and without "./"
	tests    []*regexp.Regexp // a test has to match one
	subtests bool             // the pattern of tests also names subtests
}

// newSelection reads the patterns of packages and tests that "go test" would take. A pattern that names no package is an error.
func newSelection(files []goFile, packages []string, run string) (s selection, err error) {
	for _, given := range packages {
		pattern := path.Clean(strings.TrimPrefix(given, module))
		if !slices.ContainsFunc(files, func(f goFile) bool { return namesFolder(pattern, f.folder()) }) {
			return s, fmt.Errorf("PKG: there is no package %s", given)
		}
		s.packages = append(s.packages, pattern)
	}
	tops := topLevels(run)
	s.subtests = strings.Join(tops, "|") != run
	for _, top := range tops {
		re, err := regexp.Compile(top)
		if err != nil {
			return s, fmt.Errorf("RUN: %w", err)
		}
		s.tests = append(s.tests, re)
	}
	return s, nil
}

// topLevels returns the parts of a pattern for "go test -run" that match tests, without those for subtests. Like splitRegexp in
// package testing, it splits into alternatives at | and into levels at /, outside brackets and parentheses.
func topLevels(run string) (tops []string) {
	start, brackets, parentheses, inSubtests := 0, 0, 0, false
	for i := 0; i < len(run); i++ {
		switch c := run[i]; {
		case c == '\\':
			i++
		case c == '[':
			brackets++
		case c == ']':
			brackets = max(brackets-1, 0)
		case brackets > 0:
		case c == '(':
			parentheses++
		case c == ')':
			parentheses--
		case parentheses == 0 && (c == '/' || c == '|'):
			if !inSubtests {
				tops = append(tops, run[start:i])
			}
			start, inSubtests = i+1, c == '/'
		}
	}
	if run != "" && !inSubtests {
		tops = append(tops, run[start:])
	}
	return tops
}

// checkReach returns an error if a pattern of packages or tests selects nothing in the chosen suites. It names the suites that would do.
func (s selection) checkReach(chosen []suite, files []goFile) error {
	check := func(what string, part selection) error {
		reaches := func(candidate suite) bool {
			calls, err := candidate.plan(files, part)
			return len(calls) > 0 || err != nil // the run then reports the error
		}
		if slices.ContainsFunc(chosen, reaches) {
			return nil
		}
		var others []string
		for _, other := range suites {
			if reaches(other) {
				others = append(others, other.name)
			}
		}
		if len(others) == 0 {
			return fmt.Errorf("no test matches %s", what)
		}
		return fmt.Errorf(`no test matches %s here; "make suite S=NAME" finds some in %s`, what, strings.Join(others, ", "))
	}
	for _, test := range s.tests {
		if err := check("RUN="+test.String(), selection{packages: s.packages, tests: []*regexp.Regexp{test}}); err != nil {
			return err
		}
	}
	for _, pattern := range s.packages {
		if err := check("PKG="+pattern, selection{packages: []string{pattern}}); err != nil {
			return err
		}
	}
	return nil
}

func namesFolder(pattern, folder string) bool {
	name := path.Clean(packagePath(folder))
	parent, below := strings.CutSuffix(pattern, "...")
	return pattern == name || below && strings.HasPrefix(name+"/", parent)
}

// hasFolder reports whether the package in a folder is selected, and can be built.
func (s selection) hasFolder(folder string) bool {
	if strings.HasPrefix(folder, additions) && os.Getenv("GOWORK") == "off" {
		return false
	}
	return len(s.packages) == 0 || slices.ContainsFunc(s.packages, func(pattern string) bool { return namesFolder(pattern, folder) })
}

func (s selection) hasTest(name string) bool {
	return len(s.tests) == 0 || slices.ContainsFunc(s.tests, func(re *regexp.Regexp) bool { return re.MatchString(name) })
}
