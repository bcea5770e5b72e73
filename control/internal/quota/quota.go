// Package quota has the rules for accounts that come near their limits or reach them.
package quota

// Action is what happens to an account that has reached a limit on its viewers or its traffic.
type Action string

// The actions. Publishers are never affected.
const (
	Refuse Action = "refuse"  // new viewers are refused; the default
	Warn   Action = "warn"    // nobody is refused
	CutOff Action = "cut_off" // as Refuse, and at the limit on traffic the account's viewers are disconnected
)

// Level is how much of a limit is used.
type Level int

// The levels.
const (
	Below   Level = iota
	Near          // 80 % or more
	Reached       // all of it
)

// LevelOf compares what is used with a limit.
func LevelOf(used, limit int64) Level {
	switch {
	case used >= limit:
		return Reached
	case used >= limit-limit/5:
		return Near
	}
	return Below
}
