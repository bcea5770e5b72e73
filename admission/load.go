package admission

import "time"

// Usage is a reading of what a relay and its CPUs have used. All fields but At, CPUs and MaxSend are
// totals, which only rise.
type Usage struct {
	At   time.Time
	Used time.Duration // CPU time of the relay
	// Idle is the idle time of all CPUs that the relay may run on. Zero = unknown: then all that the
	// relay does not use counts as idle.
	Idle time.Duration
	// CPUs is how many CPUs the relay may use: their number or a quota; above 0.
	CPUs float64
	// Waits counts the times that a goroutine waited for a CPU, LongWaits those above 20 ms.
	Waits, LongWaits uint64
	// Periods are those of the CPU quota, Throttled those in which it ran out.
	Periods, Throttled uint64
	// Sent counts bytes sent to viewers. MaxSend is the limit a second; 0 = none.
	Sent, MaxSend uint64
}

// Cause is the reason for a value of busy.
type Cause string

// The causes. All but CPU come with the value 1.
const (
	CPU       Cause = "cpu"       // the share of the CPUs that is in use
	Waiting   Cause = "waiting"   // goroutines wait too long for a CPU
	Throttled Cause = "throttled" // the CPU quota runs out
	Bandwidth Cause = "bandwidth" // more is sent than configured
)

const (
	// window is the time over which busy is averaged.
	window = time.Second
	// maxReadings bounds the readings of a window.
	maxReadings = 32
	// fairShare is the part of the CPUs that the kernel's scheduler gives the relay even if other
	// programs compete for them. Their use of that part counts as idle, so that an idle relay is not
	// saturated by its neighbours.
	fairShare = 0.5
	// fewWaits is how many long waits are normal: garbage collection causes some.
	fewWaits = 10
)

// Load measures how busy a relay was in the last second. The zero value is ready.
type Load struct{ readings []Usage } // oldest first

// Observe takes a reading and returns how busy the relay was, from 0 to 1, and the cause.
func (l *Load) Observe(u Usage) (busy float64, cause Cause) {
	l.readings = append(l.readings, u)
	for n := len(l.readings); n > 2 && (u.At.Sub(l.readings[1].At) >= window || n > maxReadings); n-- {
		l.readings = append(l.readings[:0], l.readings[1:]...)
	}
	return between(l.readings[0], u, l.waitedThroughout())
}

// waitedThroughout reports whether there were long waits between all readings that had any waits. One
// frame for thousands of viewers causes long waits too, but they end before the next frame.
func (l *Load) waitedThroughout() bool {
	for i, b := range l.readings[1:] {
		if a := l.readings[i]; b.Waits > a.Waits && b.LongWaits == a.LongWaits {
			return false
		}
	}
	return true
}

// between returns the value for the time from a to b. standing: long waits went on all that time.
func between(a, b Usage, standing bool) (busy float64, cause Cause) {
	passed := b.At.Sub(a.At)
	if passed <= 0 {
		return 0, CPU
	}
	long, waits := b.LongWaits-a.LongWaits, b.Waits-a.Waits
	switch {
	case standing && long > fewWaits && long*100 > waits: // the 99th percentile is a long wait
		return 1, Waiting
	case (b.Throttled-a.Throttled)*10 > b.Periods-a.Periods:
		return 1, Throttled
	case b.MaxSend > 0 && float64(b.Sent-a.Sent) > float64(b.MaxSend)*passed.Seconds():
		return 1, Bandwidth
	}
	return share(b.Used-a.Used, b.Idle-a.Idle, b.Idle != 0, time.Duration(b.CPUs*float64(passed))), CPU
}

// share returns the used part of the CPU time that was available to the relay, at most 1.
func share(used, idle time.Duration, idleKnown bool, all time.Duration) float64 {
	left := max(all-used, 0)
	if !idleKnown || idle > left {
		idle = left
	}
	idle = max(idle, 0) // the kernel's counter can fall
	room := max(used+idle, time.Duration(fairShare*float64(all)))
	if room <= 0 {
		return 0
	}
	return min(float64(used)/float64(room), 1)
}
