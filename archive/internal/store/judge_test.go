package store

import (
	"slices"
	"time"
)

// The judge of TestRetentionModel. It is written from docs/tasks/retention.md, and uses nothing of the product. It knows the true time,
// and sees which chunks have a file and which can be read.

const (
	judgeHold = 24 * time.Hour
	// A chunk is larger than its payload by at most overhead, and at most largestChunk in all.
	overhead, largestChunk = 100, 3100
	// slack covers the grace, and the downtime that is not held.
	slack = 15 * time.Minute
)

// bounds are a pair of limits; 0 = none.
type bounds struct {
	age   time.Duration
	bytes int64
}

// regime is what operator, control API and clock say for a while.
type regime struct {
	all, usual bounds
	own        map[string]bounds
	minFree    int64
	clockError time.Duration

	down  time.Duration // all downtime before it
	until time.Duration // the running time at which it was last in force
}

func (r regime) quotas(account string) [2]bounds {
	if own, ok := r.own[account]; ok {
		return [2]bounds{r.all, own}
	}
	return [2]bounds{r.all, r.usual}
}

// item is a chunk with one group.
type item struct {
	account, run string
	group        uint64
	payload      []byte
	recorded     time.Time
	down         time.Duration // all downtime before it
	uptime       time.Duration // all running time before it
	ordered      bool          // to be deleted
	postdated    bool          // a clock that was ahead may have made it look younger
}

type judge struct {
	regimes []regime // those of the hold; the last is in force
	items   []*item  // that are stored, the oldest first
}

func (j *judge) observe(r regime) {
	if n := len(j.regimes); n > 0 {
		j.regimes[n-1].until = r.until
	}
	j.regimes = append(slices.DeleteFunc(j.regimes, func(o regime) bool { return r.until-o.until >= judgeHold }), r)
	for _, it := range j.items {
		it.postdated = it.postdated || !j.always(func(r regime) bool { return r.clockError <= 0 })
	}
}

func (j *judge) current() regime { return j.regimes[len(j.regimes)-1] }

func (j *judge) always(holds func(regime) bool) bool {
	return !slices.ContainsFunc(j.regimes, func(r regime) bool { return !holds(r) })
}

func (j *judge) clockWasRight() bool {
	return j.always(func(r regime) bool { return r.clockError == 0 })
}

// beyond reports whether one and the same limit removes an item under each of some regimes. Each chunk counts with extra bytes.
func (j *judge) beyond(it *item, regimes []regime, age time.Duration, extra int64) bool {
	var newer [2]int64 // of all accounts, and of its own
	for _, o := range j.items[slices.Index(j.items, it):] {
		if o.ordered {
			continue
		}
		if newer[0] += int64(len(o.payload)) + extra; o.account == it.account {
			newer[1] += int64(len(o.payload)) + extra
		}
	}
	for scope := range 2 {
		tooOld, tooMuch := true, true
		for _, r := range regimes {
			q := r.quotas(it.account)[scope]
			tooOld, tooMuch = tooOld && q.age > 0 && age > q.age, tooMuch && q.bytes > 0 && newer[scope] > q.bytes
		}
		if tooOld || tooMuch {
			return true
		}
	}
	return false
}

// lastingAge is the age of an item without the downtime that is still held.
func (j *judge) lastingAge(it *item) time.Duration {
	if !j.clockWasRight() {
		return time.Since(it.recorded)
	}
	return time.Since(it.recorded) - (j.current().down - max(j.regimes[0].down, it.down))
}

// mayBeDeleted judges an item whose file has just gone. left are the others, and free is the space with them. Those
// that are off the list may be in their grace.
func (j *judge) mayBeDeleted(it *item, left []*item, free int64, listed func(*item) bool) bool {
	sinceRecorded := slices.DeleteFunc(slices.Clone(j.regimes), func(r regime) bool { return r.until <= it.uptime })
	if it.ordered || j.beyond(it, sinceRecorded, j.lastingAge(it)+slack, overhead) {
		return true
	}
	sizes := make(map[string]int64)
	for _, o := range left {
		if o.account == it.account || listed(o) {
			sizes[o.account] += int64(len(o.payload))
		}
		if o.account == it.account && o.group < it.group && listed(o) {
			return false
		}
	}
	for _, size := range sizes {
		if size > sizes[it.account]+3*largestChunk {
			return false
		}
	}
	return j.always(func(r regime) bool { return free < r.minFree+2*largestChunk })
}

func (j *judge) mayBeHidden(it *item, free int64) bool {
	r := j.current()
	return free < r.minFree || j.beyond(it, []regime{r}, time.Since(it.recorded)+max(r.clockError, 0)+slack, overhead)
}

// certainAge is an age that the archive cannot doubt.
func (j *judge) certainAge(it *item) time.Duration {
	if it.postdated || !j.clockWasRight() {
		return 0
	}
	return time.Since(it.recorded) - slack
}

// mustBeHidden judges an item if j has only those that can be read.
func (j *judge) mustBeHidden(it *item) bool {
	return j.beyond(it, []regime{j.current()}, j.certainAge(it), 0)
}

// mustBeDeleted leaves out the limits of size, for which it depends on what else is hidden.
func (j *judge) mustBeDeleted(it *item) bool {
	return it.ordered || j.beyond(it, j.regimes, j.certainAge(it)-(j.current().down-j.regimes[0].down), -largestChunk)
}
