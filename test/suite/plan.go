package main

import (
	"cmp"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"
)

// call is one run of "go test".
type call struct {
	packages []string
	skip     []string // tests of the package that belong to another suite
}

// names reports whether a pattern of [suite.tests] names a test.
func names(pattern string, f goFile, test string) bool {
	if folder, name, ok := strings.Cut(pattern, ":"); ok {
		return folder == f.folder() && name == test
	}
	matches, _ := path.Match(pattern, f.path) // TestEveryPatternNamesATest fails for a malformed one
	return matches || pattern == "." || strings.HasPrefix(f.path, pattern+"/")
}

func (s suite) names(f goFile, test string) bool {
	return slices.ContainsFunc(s.tests, func(pattern string) bool { return names(pattern, f, test) })
}

// testsIn returns the tests of a file that the suite runs on a system.
func (s suite) testsIn(f goFile, system string) []string {
	if len(f.tests) == 0 || !f.builds(system, s.mode.tags) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.tests), func(test string) bool {
		owner := slices.IndexFunc(suites, func(other suite) bool { return other.mode == s.mode && other.names(f, test) })
		return owner < 0 || suites[owner].name != s.name
	})
}

// plan returns the calls that run the suite's tests, as far as the selection leaves any. Packages that run whole share a call.
func (s suite) plan(files []goFile, selected selection) (calls []call, err error) {
	picked, others := make(map[string]bool), make(map[string][]string) // by folder
	for _, f := range files {
		if !selected.hasFolder(f.folder()) || !f.builds(runtime.GOOS, s.mode.tags) {
			continue
		}
		own := s.testsIn(f, runtime.GOOS)
		// The quick tests also compile the packages that have no tests.
		if slices.ContainsFunc(own, selected.hasTest) || s.mode == cached && len(selected.tests) == 0 {
			picked[f.folder()] = true
		}
		for _, test := range f.tests {
			if !slices.Contains(own, test) {
				others[f.folder()] = append(others[f.folder()], test)
			}
		}
	}
	folders := slices.SortedFunc(maps.Keys(picked), slowestFirst)
	if s.recent > 0 && len(selected.packages) == 0 {
		if folders, err = recentlyChanged(folders, s.recent); err != nil {
			return nil, err
		}
	}
	var whole call
	for _, folder := range folders {
		if len(others[folder]) > 0 {
			calls = append(calls, call{[]string{packagePath(folder)}, others[folder]})
		} else {
			whole.packages = append(whole.packages, packagePath(folder))
		}
	}
	if len(whole.packages) > 0 {
		calls = slices.Insert(calls, 0, whole)
	}
	return calls, nil
}

// slowest are the packages that should start first, so that none of them runs alone at the end.
var slowest = []string{"web", "cluster", "cluster/internal/faulttest", "moq/session/ietf", "relay", "control", "moq/client", "hls/internal/server"}

func slowestFirst(a, b string) int {
	rank := func(folder string) uint { return uint(slices.Index(slowest, folder)) } // any other has the highest
	return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(a, b))
}
