package quota

import "time"

// calm is how long a figure must stay below a level before reaching that is news again.
const calm = 10 * time.Minute

// Key names a limit of an account.
type Key struct{ Scope, What string }

// Notice is the level of a limit that an account has last been told of.
type Notice struct {
	Level  Level
	Limit  int64
	Period int64 // that the figure is counted in, such as the start of a month; 0 = none
}

// Notices decides when an account is told about a limit. The zero value is ready for use.
type Notices struct {
	below map[Key]time.Time // since when a figure is below the level that was told
}

// Next compares the state of a limit with what was told, and returns what to remember. news says to tell the account.
// Another limit or period starts afresh.
func (n *Notices) Next(now time.Time, key Key, told, is Notice) (next Notice, news bool) {
	if told.Limit != is.Limit || told.Period != is.Period {
		told.Level = Below
	}
	if is.Level >= told.Level {
		delete(n.below, key)
		return is, is.Level > told.Level
	}
	since, known := n.below[key]
	switch {
	case !known:
		if n.below == nil {
			n.below = make(map[Key]time.Time)
		}
		n.below[key] = now
	case now.Sub(since) >= calm:
		delete(n.below, key)
		return is, false
	}
	return told, false
}
