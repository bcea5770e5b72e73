//go:build unix

package service

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitLaterStages(t *testing.T) {
	type program struct {
		stage int
		runs  time.Duration
	}
	for name, tc := range map[string]struct {
		others []program
		want   time.Duration
	}{
		"alone":                   {},
		"earlier and same stages": {[]program{{1, time.Hour}, {2, time.Hour}}, 0},
		"all of a later stage":    {[]program{{3, time.Second}, {3, 2 * time.Second}}, 2 * time.Second},
		"beyond an empty stage":   {[]program{{4, time.Second}, {10, 3 * time.Second}}, 3 * time.Second},
		"programs that hang":      {[]program{{3, time.Hour}, {4, time.Hour}}, laterStagesTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			defer joinStage(StageFile(dir, 2))()
			for _, p := range tc.others {
				leave := joinStage(StageFile(dir, p.stage))
				defer leave()
				defer time.AfterFunc(p.runs, leave).Stop()
			}
			began := time.Now()
			awaitLaterStages(StageFile(dir, 2))
			if got := time.Since(began).Truncate(time.Second / 10); got != tc.want { // the locks are polled
				t.Errorf("%s: the program has waited for %v, want %v", name, got, tc.want)
			}
		})
	}
}
