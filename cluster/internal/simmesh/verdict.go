package simmesh

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Check names something that the judge demands; README.md defines each.
type Check string

// Checks of what viewers receive.
const (
	Corrupt   Check = "corrupt"
	Duplicate Check = "duplicate"
	Order     Check = "order"
	Spliced   Check = "spliced"
	Exit      Check = "exit"
	Lost      Check = "lost"
	Reset     Check = "reset"
)

// Checks while routes change.
const (
	Stall       Check = "stall"
	Unfed       Check = "unfed"
	Loop        Check = "loop"
	Stranded    Check = "stranded"
	UnusedFetch Check = "unused"
)

// Checks while links are narrow.
const (
	Late   Check = "late"
	Unfair Check = "unfair"
	Churn  Check = "churn"
)

// Checks that a script asks for.
const (
	Gap       Check = "gap"
	SlowDrain Check = "drain"
	Alarms    Check = "alarms"
	Expect    Check = "expect"
)

// Checks at rest.
const (
	Restless   Check = "restless"
	LinkDown   Check = "link"
	WrongPrice Check = "price"
	Stuck      Check = "stuck"
	Standby    Check = "standby"
	Split      Check = "split"
	Spare      Check = "spare"
	Copies     Check = "copies"
	Detour     Check = "detour"
	OffTree    Check = "tree"
	OverBudget Check = "budget"
	// Expensive is a matter of quality, not an invariant.
	Expensive Check = "expensive"
)

// Checks after viewers, publishers and relays have left.
const (
	LeakedSubscription Check = "leaked-subscription"
	LeakedRoute        Check = "leaked-route"
	LeakedTrack        Check = "leaked-track"
	LeakedHeap         Check = "leaked-heap"
	LeakedGoroutine    Check = "leaked-goroutine"
)

// Failures describes the first failure of each check.
type Failures map[Check]string

func (f Failures) add(c Check, format string, args ...any) {
	if f[c] == "" {
		f[c] = fmt.Sprintf(format, args...)
	}
}

// String has a line for each failure.
func (f Failures) String() string {
	var lines []string
	for _, c := range slices.Sorted(maps.Keys(f)) {
		lines = append(lines, fmt.Sprintf("%s: %s", c, f[c]))
	}
	return strings.Join(lines, "\n")
}

// Verdict is the outcome of a script.
type Verdict struct {
	Failures    Failures
	Frames      int               // received by all viewers
	Gap         time.Duration     // the longest time that a viewer had no video frame
	Due, InTime int               // video frames that the check Late has judged, and those that came in time
	Switches    int               // at relays with viewers, while links were narrow
	Routes      map[string]string // what each relay used before the viewers left
}

// Broken reports whether a check other than Expensive has failed.
func (v Verdict) Broken() bool {
	return len(v.Failures) > 1 || len(v.Failures) == 1 && v.Failures[Expensive] == ""
}
