package moq

import (
	"iter"
	"slices"
	"sort"
	"strings"
)

// pathList is a sorted list of paths, so that those below a prefix are found quickly. It is split
// into runs, which are short enough to insert into.
type pathList struct{ runs [][]string }

// longestRun is the length at which a run is split.
const longestRun = 512

// find returns the position of path, or where it would be: the run and the index in it.
func (l *pathList) find(path string) (run, i int) {
	if len(l.runs) == 0 {
		return 0, 0
	}
	run = max(sort.Search(len(l.runs), func(i int) bool { return l.runs[i][0] > path })-1, 0)
	i, _ = slices.BinarySearch(l.runs[run], path)
	return run, i
}

// add adds a path that is not in the list.
func (l *pathList) add(path string) {
	if len(l.runs) == 0 {
		l.runs = [][]string{{path}}
		return
	}
	r, i := l.find(path)
	run := slices.Insert(l.runs[r], i, path)
	if half := len(run) / 2; len(run) > longestRun {
		l.runs = slices.Insert(l.runs, r+1, slices.Clone(run[half:]))
		run = slices.Delete(run, half, len(run))
	}
	l.runs[r] = run
}

// remove removes a path that is in the list.
func (l *pathList) remove(path string) {
	r, i := l.find(path)
	if l.runs[r] = slices.Delete(l.runs[r], i, i+1); len(l.runs[r]) == 0 {
		l.runs = slices.Delete(l.runs, r, r+1)
	}
}

// beginning yields the paths that start with a string, in order. The list must not change
// meanwhile.
func (l *pathList) beginning(start string) iter.Seq[string] { return l.beginningFrom(start, start) }

// beginningFrom is beginning without the paths that sort before from.
func (l *pathList) beginningFrom(start, from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		r, i := l.find(from)
		for ; r < len(l.runs); r, i = r+1, 0 {
			for _, path := range l.runs[r][i:] {
				if !strings.HasPrefix(path, start) || !yield(path) {
					return
				}
			}
		}
	}
}
