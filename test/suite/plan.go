package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// call is one run of "go test".
type call struct {
	packages []string
	run      string // "" = all their tests
}

// names reports whether a pattern of [suite.tests] names a test.
func names(pattern string, f testFile, test string) bool {
	if folder, name, ok := strings.Cut(pattern, ":"); ok {
		return folder == f.folder() && name == test
	}
	matches, _ := path.Match(pattern, f.path) // TestEveryPatternNamesATest fails for a malformed one
	return matches || pattern == "." || strings.HasPrefix(f.path, pattern+"/")
}

func (s suite) names(f testFile, test string) bool {
	return slices.ContainsFunc(s.tests, func(pattern string) bool { return names(pattern, f, test) })
}

// testsIn returns the tests of a file that the suite runs on a system.
func (s suite) testsIn(f testFile, system string) []string {
	if !f.builds(system, s.mode.tags) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.tests), func(test string) bool {
		owner := slices.IndexFunc(suites, func(other suite) bool { return other.mode == s.mode && other.names(f, test) })
		return owner < 0 || suites[owner].name != s.name
	})
}

// plan returns the calls that run the suite's tests, as far as the options leave any. Packages that run whole share a call.
func (s suite) plan(files []testFile, o options) ([]call, error) {
	top, subtests, hasSubtests := strings.Cut(o.run, "/")
	wanted, err := regexp.Compile(top)
	if err != nil {
		return nil, fmt.Errorf("RUN: %w", err)
	}
	picked, partial := make(map[string][]string), make(map[string]bool) // by folder
	for _, f := range files {
		if !o.includes(f.folder()) || !f.builds(runtime.GOOS, s.mode.tags) {
			continue
		}
		own := s.testsIn(f, runtime.GOOS)
		partial[f.folder()] = partial[f.folder()] || len(own) < len(f.tests)
		for _, test := range own {
			if wanted.MatchString(test) {
				picked[f.folder()] = append(picked[f.folder()], test)
			}
		}
	}
	folders := slices.SortedFunc(maps.Keys(picked), slowestFirst)
	if s.recent > 0 && len(o.packages) == 0 {
		if folders, err = recentlyChanged(folders, s.recent); err != nil {
			return nil, err
		}
	}
	var calls []call
	whole := call{run: o.run}
	for _, folder := range folders {
		if !partial[folder] {
			whole.packages = append(whole.packages, packagePath(folder))
			continue
		}
		run := "^(" + strings.Join(picked[folder], "|") + ")$"
		if hasSubtests {
			run += "/" + subtests
		}
		calls = append(calls, call{[]string{packagePath(folder)}, run})
	}
	if len(whole.packages) > 0 {
		calls = slices.Insert(calls, 0, whole)
	}
	return calls, nil
}

// includes reports whether the package in a folder is among those that were asked for, and can be built.
func (o options) includes(folder string) bool {
	if strings.HasPrefix(folder, additions) && os.Getenv("GOWORK") == "off" {
		return false
	}
	name := path.Clean(packagePath(folder))
	return len(o.packages) == 0 || slices.ContainsFunc(o.packages, func(pattern string) bool {
		pattern = path.Clean(pattern)
		parent, below := strings.CutSuffix(pattern, "...")
		return pattern == name || below && strings.HasPrefix(name+"/", parent)
	})
}

// slowest are the packages that should start first, so that none of them runs alone at the end.
var slowest = []string{"web", "cluster", "cluster/internal/faulttest", "moq/session/ietf", "relay", "control", "moq/client", "hls/internal/server"}

func slowestFirst(a, b string) int {
	rank := func(folder string) uint { return uint(slices.Index(slowest, folder)) } // any other has the highest
	return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(a, b))
}
