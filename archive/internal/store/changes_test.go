package store

import (
	"fmt"
	"testing"
)

func TestChangeListSaysWhatItHasDropped(t *testing.T) {
	const versions = 2 * keptVersions
	list := changeList{position: position{Epoch: "e"}, Runs: make(map[string]int64)}
	for range versions {
		list.Seq++
		list.Runs[fmt.Sprint("cam/", list.Seq)] = list.Seq
		list.trim()
	}
	if len(list.Runs) != keptVersions {
		t.Errorf("it has %d runs", len(list.Runs))
	}
	for at, want := range map[position]bool{
		{"e", versions}: true, {"e", versions - keptVersions}: true, {"e", versions - keptVersions - 1}: false,
		{"e", versions + 1}: false, {"other", versions}: false, {}: false,
	} {
		if list.covers(at) != want {
			t.Errorf("covers %v: want %v", at, want)
		}
	}
}

func TestPartialRound(t *testing.T) {
	for name, tc := range map[string]struct {
		newest  []int64
		partial bool
	}{
		"all are there":             {[]int64{5, 5, 5}, false},
		"one is on its way":         {[]int64{5, 4, 5}, true},
		"the first is on its way":   {[]int64{0, -1}, true},
		"one has stalled long ago":  {[]int64{5, 2}, false},
		"none sends all the time":   {nil, false},
		"none has uploaded a chunk": {[]int64{-1, -1}, false},
	} {
		if _, partial := partialRound(tc.newest); partial != tc.partial {
			t.Errorf("%s: partial is %v", name, partial)
		}
	}
}
